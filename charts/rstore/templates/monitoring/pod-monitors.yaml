{{- with .Values.monitoring }}
{{- if and .enabled .podMonitors.enabled ($.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PodMonitor") }}
{{- $name := include "rstore.fullname" $ }}
{{- /* The Prometheus operator ignores a PodMonitor whose timeout is longer than its interval. */}}
{{- $now := now }}
{{- $interval := .podMonitors.interval }}
{{- $timeout := .podMonitors.scrapeTimeout }}
{{- if and $interval $timeout }}
{{- $timeout = ternary $interval $timeout ((dateModify $timeout $now).After (dateModify $interval $now)) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-replicas
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rstore.labels" $ | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # The job is "rstore": the rules look for it.
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    {{- if $.Values.watchNamespaces }}
    matchNames: {{- toYaml $.Values.watchNamespaces | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: rstore
      app.kubernetes.io/component: replica
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      {{- with $interval }}
      interval: {{ . }}
      {{- end }}
      {{- with $timeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: store
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: replica
        # Pods whose metrics port requires TLS say so. Each store has its own authority.
        - sourceLabels: [__meta_kubernetes_pod_annotation_rstore_dev_metrics_scheme]
          regex: (https)
          targetLabel: __scheme__
      tlsConfig:
        insecureSkipVerify: true
      {{- with .podMonitors.userSecret }}
      basicAuth:
        username: { name: {{ . | quote }}, key: username }
        password: { name: {{ . | quote }}, key: password }
      {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-operator
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rstore.labels" $ | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # The job is "rstore-operator".
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames: [{{ $.Release.Namespace | quote }}]
  selector:
    matchLabels: {{- include "rstore.selectorLabels" $ | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      {{- with $interval }}
      interval: {{ . }}
      {{- end }}
      {{- with $timeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
      # What it says about a store has the namespace of that store.
      honorLabels: true
{{- end }}
{{- end }}
