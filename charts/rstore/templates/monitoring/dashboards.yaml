{{- with .Values.monitoring }}
{{- if and .enabled .dashboards.enabled }}
{{- $dashboards := .dashboards }}
{{- range $path, $content := $.Files.Glob "dashboards/*.json" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rstore.fullname" $ }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $dashboards.namespace | default $.Release.Namespace | quote }}
  labels:
    {{- include "rstore.labels" $ | nindent 4 }}
    {{ required "monitoring.dashboards.label is needed" $dashboards.label | quote }}: {{ $dashboards.labelValue | quote }}
  {{- with $dashboards.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  rstore-{{ base $path }}: |- {{- $content | toString | trim | nindent 4 }}
---
{{- end }}
{{- end }}
{{- end }}
