{{- /* Several operators always need the election. The schema refuses false for them, but not null. */ -}}
{{- $elects := or .Values.leaderElection.enabled (gt (int .Values.replicas) 1) -}}
{{- /* An installed operator without the election ignores the lease, so it must end before the next one starts. */ -}}
{{- $mayOverlap := $elects -}}
{{- $installed := lookup "apps/v1" "Deployment" .Release.Namespace (include "rstore.fullname" .) -}}
{{- range dig "spec" "template" "spec" "containers" list $installed -}}
{{- if has "--no-leader-elect" .args }}{{ $mayOverlap = false }}{{ end -}}
{{- end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "rstore.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rstore.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  {{- if $mayOverlap }}
  # The lease keeps two from acting at once; the next one is there before the last one goes.
  strategy:
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  {{- else }}
  strategy:
    type: Recreate
  {{- end }}
  selector:
    matchLabels: {{- include "rstore.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "rstore.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- $defaultContainer := dict "kubectl.kubernetes.io/default-container" "operator" }}
      annotations: {{- toYaml (mergeOverwrite $defaultContainer (.Values.podAnnotations | default dict)) | nindent 8 }}
    spec:
      serviceAccountName: {{ include "rstore.serviceAccountName" . | quote }}
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 30
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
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
        - name: operator
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --replica-repository={{ .Values.replicaImage.repository }}
            - --replica-version={{ .Values.replicaImage.tag | default .Chart.AppVersion }}
            - --lease-name={{ include "rstore.fullname" . }}
            - --lease-seconds={{ .Values.leaderElection.leaseSeconds }}
            - --instance={{ .Release.Name }}
            - --log-level={{ .Values.logLevel }}
            {{- if eq (toString .Values.runAs) "Platform" }}
            - --run-as=Platform
            {{- end }}
            {{- with .Values.watchNamespaces }}
            - --namespaces={{ join "," . }}
            {{- end }}
            {{- if not $elects }}
            - --no-leader-elect
            {{- end }}
          env:
            - name: RSTORE_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RSTORE_POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: metrics
              containerPort: 8080
          # On a busy node it may take long to start: that is no reason to kill it.
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          terminationMessagePolicy: FallbackToLogsOnError
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      {{- $own := dict "labelSelector" (dict "matchLabels" (include "rstore.selectorLabels" $ | fromYaml)) }}
      {{- /* If the old pods counted, a roll-out could put all new ones on one node. */}}
      {{- $own = set $own "matchLabelKeys" (list "pod-template-hash") }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $constraint := . }}
        {{- if not (hasKey . "labelSelector") }}{{ $constraint = mergeOverwrite (deepCopy $own) . }}{{ end }}
        - {{- toYaml $constraint | nindent 10 }}
        {{- end }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
