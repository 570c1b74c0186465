# rstore operator. Built from what `npm run build` compiled: see operator/scripts/image.ts, or by hand
#   npm ci && npm run build && docker build -f operator/Dockerfile -t rstore-operator:dev .
ARG BASE_IMAGE=docker.io/library/node:26-slim
FROM ${BASE_IMAGE}

ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="rstore operator" \
      org.opencontainers.image.description="Keeps replicated stores at their wanted state" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"

COPY operator/dist/*.js operator/dist/package.json operator/dist/LICENSE /app/
COPY operator/dist/licenses /app/licenses/

ENV NODE_ENV=production
USER 65532:0
EXPOSE 8080
ENTRYPOINT ["node", "/app/main.js"]
