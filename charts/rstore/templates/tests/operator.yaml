apiVersion: v1
kind: Pod
metadata:
  name: {{ include "rstore.fullname" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "rstore.labels" . | nindent 4 | replace "name: rstore-operator" "name: rstore-test" }}
    {{- with (.Values.test).podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with (.Values.test).podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    {{- if ne (toString .Values.runAs) "Platform" }}
    runAsUser: 65532
    runAsGroup: 65532
    {{- end }}
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: test
      image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command:
        - node
        - -e
        - |
          const url = "http://{{ include "rstore.fullname" . }}.{{ .Release.Namespace }}.svc:8080";
          const end = Date.now() + 30000;
          for (;;) {
            try {
              const answer = await fetch(url + "/readyz");
              const metrics = await (await fetch(url + "/metrics")).text();
              console.log(answer.status, (await answer.text()).trim());
              if (answer.ok && metrics.includes("rstore_operator_is_leader")) process.exit(0);
            } catch (error) {
              console.log(String(error.cause ?? error));
            }
            if (Date.now() > end) process.exit(1);
            await new Promise((resolve) => setTimeout(resolve, 500));
          }
      resources: {{- toYaml .Values.resources | nindent 8 }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
  {{- with .Values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- /* The operator's anti-affinity could keep this pod off every node. */}}
  {{- with (.Values.affinity).nodeAffinity }}
  affinity:
    nodeAffinity: {{- toYaml . | nindent 6 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
