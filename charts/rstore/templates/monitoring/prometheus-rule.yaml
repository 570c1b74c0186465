{{- with .Values.monitoring }}
{{- if and .enabled .rules.enabled ($.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PrometheusRule") }}
{{- $monitoring := . }}
{{- $base := .rules.runbookUrl | default "" | trimSuffix "/" }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "rstore.fullname" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rstore.labels" $ | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups:
    {{- range (($.Files.Get "rules/rstore.yaml") | fromYaml).groups }}
    - name: {{ .name }}
      rules:
        {{- range .rules }}
        {{- if not (has (.alert | default "") $monitoring.rules.disabled) }}
        {{- $rule := . }}
        {{- if .alert }}
        {{- $labels := merge (dict) $rule.labels ($monitoring.rules.labels | default dict) }}
        {{- $annotations := $rule.annotations }}
        {{- with $base }}
        {{- $annotations = merge (dict "runbook_url" (printf "%s/%s" . ($annotations.runbook | trimPrefix "docs/runbooks/"))) $annotations }}
        {{- end }}
        {{- $rule = merge (dict "labels" $labels "annotations" $annotations) $rule }}
        {{- end }}
        - {{- toYaml $rule | nindent 10 }}
        {{- end }}
        {{- end }}
    {{- end }}
{{- end }}
{{- end }}
