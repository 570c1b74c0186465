# rstore replica. Built from what `npm run build` compiled: see operator/scripts/image.ts, or on Linux
#   npm ci && npm run build && docker build -f replica/Dockerfile -t rstore-replica:dev .
ARG BASE_IMAGE=docker.io/library/node:26-slim
FROM ${BASE_IMAGE}

ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="rstore replica" \
      org.opencontainers.image.description="A member of a replicated key-value store" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"

COPY replica/dist/*.js replica/dist/package.json replica/dist/LICENSE /app/
COPY replica/dist/licenses client/dist/licenses /app/licenses/
# The native module must be the one for the image's platform. The default is the one for the machine that compiled.
ARG LMDB=replica/dist/lmdb.node
COPY ${LMDB} /app/lmdb.node
# `kubectl exec POD -- rstore status`
COPY client/dist/*.js /app/cli/
COPY client/bin/rstore-in-image.js /usr/local/bin/rstore

# The base image may have another user, no shell, and Node.js in another folder.
USER 0:0
RUN ["node", "-e", "if (!fs.existsSync('/usr/local/bin/node')) fs.symlinkSync(process.execPath, '/usr/local/bin/node')"]
# The permissions of these two files depend on the umask of the checkout.
RUN ["node", "-e", "for (const file of ['/app/lmdb.node', '/usr/local/bin/rstore']) fs.chmodSync(file, 0o755)"]
# Builders only warn of a base image for another processor, and glibc then reports the module as a missing file.
RUN ["node", "-e", "try { process.dlopen({ exports: {} }, process.argv[1]); } catch (error) { console.error('%s\\nThe base image is for %s, and cannot load the module of LMDB. Use one for the platform of this build, with glibc 2.34 or newer.', error.message, process.arch); process.exit(1); }", "/app/lmdb.node"]
# Of group 0 and open to it: OpenShift runs containers as any user of that group.
# Owned by the image's user, because a restore as root gives its files to the owner of the data directory.
# A rootless builder with only one user id can't set the owner (EINVAL).
RUN ["node", "-e", "for (const folder of ['/var/lib/rstore', '/var/cache/rstore']) { fs.mkdirSync(folder, { recursive: true }); fs.chmodSync(folder, 0o775); try { fs.chownSync(folder, 65532, 0); } catch (error) { if (error.code !== 'EINVAL') throw error; } }"]

# Commits of the log, commits of the store and a snapshot's copy can each hold a thread.
ENV NODE_ENV=production UV_THREADPOOL_SIZE=8 RSTORE_LOG_FORMAT=json RSTORE_DATA_DIR=/var/lib/rstore
USER 65532:0
# What V8 compiles is kept in the image: a replica's start takes a fifth less processor time. Node.js uses it for this
# user only, and needs no right to write there.
ENV NODE_COMPILE_CACHE=/var/cache/rstore
RUN ["node", "/app/main.js", "--version"]
RUN ["rstore", "--version"]
EXPOSE 4001 4101 4201
VOLUME /var/lib/rstore
ENTRYPOINT ["node", "/app/main.js"]
