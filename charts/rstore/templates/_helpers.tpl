{{- define "rstore.fullname" -}}
{{- if contains .Chart.Name .Release.Name }}{{ .Release.Name | trunc 50 | trimSuffix "-" }}{{ else }}{{ printf "%s-%s" .Release.Name (lower .Chart.Name) | trunc 50 | trimSuffix "-" }}{{ end }}
{{- end }}

{{/* Of what is in no namespace: releases in several namespaces may have one name, and neither has a colon. */}}
{{- define "rstore.clusterName" -}}
{{ .Release.Namespace }}:{{ include "rstore.fullname" . }}
{{- end }}

{{- define "rstore.selectorLabels" -}}
app.kubernetes.io/name: rstore-operator
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Flux appends "+" and a revision to the version of a chart. A label can't have that character. */}}
{{- define "rstore.labels" -}}
{{ include "rstore.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end }}

{{- define "rstore.serviceAccountName" -}}
{{- if .Values.serviceAccount.create }}{{ default (include "rstore.fullname" .) .Values.serviceAccount.name }}{{ else }}{{ required "serviceAccount.name is needed when serviceAccount.create is false" .Values.serviceAccount.name }}{{ end }}
{{- end }}

{{/*
What the operator does to the objects of stores: the same in one namespace, several, or all. Where the admission plugin
OwnerReferencesPermissionEnforcement is on, as in OpenShift, only those who may delete an object may give it an owner again.
*/}}
{{- define "rstore.rules" -}}
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
- apiGroups: [rstore.dev]
  resources: [replicatedstores]
  verbs: [get, list, watch, patch]
- apiGroups: [rstore.dev]
  resources: [replicatedstores/status]
  verbs: [update]
- apiGroups: [rstore.dev]
  resources: [replicatedstores/finalizers]
  verbs: [update]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, create, patch, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, patch, delete]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  resources: [services, serviceaccounts]
  verbs: [get, list, watch, create, patch, delete]
{{- if .Values.rbac.secrets }}
- apiGroups: [""]
  resources: [secrets, configmaps]
  verbs: [get, create, patch, delete]
{{- end }}
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [list, create, patch]
{{- end }}
