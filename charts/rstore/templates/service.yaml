apiVersion: v1
kind: Service
metadata:
  name: {{ include "rstore.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rstore.labels" . | nindent 4 }}
spec:
  selector: {{- include "rstore.selectorLabels" . | nindent 4 }}
  ports:
    - name: metrics
      port: 8080
      targetPort: metrics
