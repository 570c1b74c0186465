{{- /* Made by npm run generate. */}}
{{- if .Values.crds.install }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: replicatedstores.rstore.dev
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: rstore.dev
  scope: Namespaced
  names:
    kind: ReplicatedStore
    plural: replicatedstores
    singular: replicatedstore
    listKind: ReplicatedStoreList
    shortNames:
      - rstore
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: A replicated, strongly consistent key-value store.
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                replicas:
                  default: 3
                  description: Wanted voters. Three survive the loss of one, five of two; even numbers survive no more than the odd one below.
                  type: integer
                  minimum: 1
                  maximum: 9
                  format: int64
                version:
                  description: "Version of rstore. Absent, with image absent too: the operator's own."
                  type: string
                  pattern: ^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$
                image:
                  description: Image of the replicas, instead of version.
                  type: string
                  minLength: 1
                  maxLength: 512
                clusterVersionMax:
                  description: "The cluster version is not raised above this, so that an older version of rstore can come back. Absent: it rises when all replicas support the next one."
                  type: integer
                  minimum: 1
                  maximum: 65535
                  format: int64
                imagePullPolicy:
                  default: IfNotPresent
                  type: string
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                imagePullSecrets:
                  description: Secrets with which the image is pulled.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 253
                    required:
                      - name
                storage:
                  default:
                    size: 8Gi
                    whenScaled: Retain
                    whenDeleted: Retain
                  type: object
                  properties:
                    size:
                      default: 8Gi
                      description: Of each replica's volume. May rise where the storage class lets volumes grow.
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                          message: give a quantity above 0, such as 10Gi
                        - rule: "!isQuantity(string(self)) || !quantity(string(self)).isLessThan(quantity('2Mi'))"
                          message: must be at least 2Mi
                    storageClassName:
                      description: "Absent: the cluster's default class. Can't be changed."
                      type: string
                      maxLength: 253
                    whenScaled:
                      default: Retain
                      description: What becomes of the claims of replicas that a smaller `replicas` took away.
                      type: string
                      enum:
                        - Retain
                        - Delete
                    whenDeleted:
                      default: Retain
                      description: "What becomes of all claims when the resource is deleted. Retain: a new resource of the same name takes the data over."
                      type: string
                      enum:
                        - Retain
                        - Delete
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                      fieldPath: .storageClassName
                      message: "the storage class can't be changed yet: make a new store and copy the data"
                  description: Volumes of the replicas, one each.
                resources:
                  description: CPU and memory of a replica. A memory limit below 512Mi is too little under load.
                  type: object
                  properties:
                    requests:
                      description: What the container is sure to get.
                      type: object
                      properties:
                        cpu:
                          x-kubernetes-preserve-unknown-fields: true
                          pattern: ^\+?([0-9]*[1-9][0-9]*(\.[0-9]*)?|[0-9]*\.[0-9]*[1-9][0-9]*)([numkMGTPE]|[KMGTPE]i|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                          minimum: 0
                          exclusiveMinimum: true
                        memory:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: give a quantity above 0, such as 10Gi
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: give a quantity above 0, such as 10Gi
                      x-kubernetes-preserve-unknown-fields: true
                      maxProperties: 16
                    limits:
                      description: What the container may use at most.
                      type: object
                      properties:
                        cpu:
                          x-kubernetes-preserve-unknown-fields: true
                          pattern: ^\+?([0-9]*[1-9][0-9]*(\.[0-9]*)?|[0-9]*\.[0-9]*[1-9][0-9]*)([numkMGTPE]|[KMGTPE]i|[eE][+-]?[0-9]+)?$
                          maxLength: 32
                          minimum: 0
                          exclusiveMinimum: true
                        memory:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: give a quantity above 0, such as 10Gi
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: give a quantity above 0, such as 10Gi
                      x-kubernetes-preserve-unknown-fields: true
                      maxProperties: 16
                  x-kubernetes-validations:
                    - rule: "!(has(self.requests) && has(self.limits) && has(self.requests.memory) && has(self.limits.memory) && isQuantity(string(self.requests.memory)) && isQuantity(string(self.limits.memory)) && quantity(string(self.requests.memory)).isGreaterThan(quantity(string(self.limits.memory))))"
                      message: "a request must not be greater than the limit of the same resource: memory"
                    - rule: "!(has(self.requests) && has(self.limits) && has(self.requests.ephemeral__dash__storage) && has(self.limits.ephemeral__dash__storage) && isQuantity(string(self.requests.ephemeral__dash__storage)) && isQuantity(string(self.limits.ephemeral__dash__storage)) && quantity(string(self.requests.ephemeral__dash__storage)).isGreaterThan(quantity(string(self.limits.ephemeral__dash__storage))))"
                      message: "a request must not be greater than the limit of the same resource: ephemeral-storage"
                scheduling:
                  default: {}
                  type: object
                  properties:
                    affinity:
                      description: As in a Pod.
                      type: object
                      properties:
                        nodeAffinity:
                          type: object
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: object
                              properties:
                                nodeSelectorTerms:
                                  minItems: 1
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                                - Gt
                                                - Lt
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                                      matchFields:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                                - Gt
                                                - Lt
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                              required:
                                - nodeSelectorTerms
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  weight:
                                    type: integer
                                    minimum: 1
                                    maximum: 100
                                    format: int64
                                  preference:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                                - Gt
                                                - Lt
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                                      matchFields:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                                - Gt
                                                - Lt
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                                required:
                                  - weight
                                  - preference
                        podAffinity:
                          type: object
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  topologyKey:
                                    type: string
                                    minLength: 1
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                        maxProperties: 64
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                        maxProperties: 64
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                                  namespaces:
                                    type: array
                                    items:
                                      type: string
                                  matchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                required:
                                  - topologyKey
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  weight:
                                    type: integer
                                    minimum: 1
                                    maximum: 100
                                    format: int64
                                  podAffinityTerm:
                                    type: object
                                    properties:
                                      topologyKey:
                                        type: string
                                        minLength: 1
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                            maxProperties: 64
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                            maxProperties: 64
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                    required:
                                      - topologyKey
                                required:
                                  - weight
                                  - podAffinityTerm
                        podAntiAffinity:
                          type: object
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  topologyKey:
                                    type: string
                                    minLength: 1
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                        maxProperties: 64
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                        maxProperties: 64
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              items:
                                                type: string
                                          required:
                                            - key
                                            - operator
                                  namespaces:
                                    type: array
                                    items:
                                      type: string
                                  matchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                required:
                                  - topologyKey
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  weight:
                                    type: integer
                                    minimum: 1
                                    maximum: 100
                                    format: int64
                                  podAffinityTerm:
                                    type: object
                                    properties:
                                      topologyKey:
                                        type: string
                                        minLength: 1
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                            maxProperties: 64
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                            maxProperties: 64
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                    required:
                                      - topologyKey
                                required:
                                  - weight
                                  - podAffinityTerm
                    nodeSelector:
                      description: Labels that a node must have.
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                      maxProperties: 64
                    tolerations:
                      description: As in a Pod.
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          key:
                            type: string
                          operator:
                            type: string
                            enum:
                              - Exists
                              - Equal
                          value:
                            type: string
                          effect:
                            type: string
                            enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                          tolerationSeconds:
                            type: integer
                            format: int64
                    topologySpreadConstraints:
                      description: "As in a Pod: a constraint without `labelSelector` spreads nothing. Absent: spread over nodes and over zones where possible. An empty list: no spreading."
                      maxItems: 8
                      type: array
                      items:
                        type: object
                        properties:
                          maxSkew:
                            type: integer
                            minimum: 1
                            format: int64
                          topologyKey:
                            type: string
                            minLength: 1
                          whenUnsatisfiable:
                            type: string
                            enum:
                              - DoNotSchedule
                              - ScheduleAnyway
                          labelSelector:
                            type: object
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                maxProperties: 64
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                          minDomains:
                            type: integer
                            minimum: 1
                            format: int64
                          nodeAffinityPolicy:
                            type: string
                            enum:
                              - Honor
                              - Ignore
                          nodeTaintsPolicy:
                            type: string
                            enum:
                              - Honor
                              - Ignore
                          matchLabelKeys:
                            type: array
                            items:
                              type: string
                        required:
                          - maxSkew
                          - topologyKey
                          - whenUnsatisfiable
                    priorityClassName:
                      description: PriorityClass of the pods.
                      type: string
                      maxLength: 253
                  description: Where the replicas run. The pod for backups has the same nodes and priority.
                pod:
                  type: object
                  properties:
                    runAs:
                      description: "Fixed: user, group and fsGroup are 65532. Platform: the platform chooses them, as OpenShift does. Absent: as the operator's chart was told, Fixed by default."
                      type: string
                      enum:
                        - Fixed
                        - Platform
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(key, !key.startsWith('app.kubernetes.io/') && !key.startsWith('rstore.dev/'))
                          message: labels under app.kubernetes.io/ and rstore.dev/ are set by the operator
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                      maxProperties: 64
                  description: Labels and annotations added to the pods, and their user. A change restarts them, one after another.
                service:
                  default:
                    type: ClusterIP
                  type: object
                  properties:
                    type:
                      default: ClusterIP
                      type: string
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(key, !key.startsWith('app.kubernetes.io/') && !key.startsWith('rstore.dev/'))
                          message: labels under app.kubernetes.io/ and rstore.dev/ are set by the operator
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                      maxProperties: 64
                  description: The Service that clients use.
                raft:
                  default:
                    heartbeatIntervalSeconds: 0.1
                    electionTimeoutSeconds: 1
                  type: object
                  properties:
                    heartbeatIntervalSeconds:
                      default: 0.1
                      description: Time between a leader's heartbeats.
                      type: number
                      minimum: 0.01
                      maximum: 3
                    electionTimeoutSeconds:
                      default: 1
                      description: Silence of the leader before an election; at least five heartbeats.
                      type: number
                      minimum: 0.1
                      maximum: 60
                  x-kubernetes-validations:
                    - rule: self.electionTimeoutSeconds >= 5.0 * self.heartbeatIntervalSeconds
                      fieldPath: .electionTimeoutSeconds
                      message: electionTimeoutSeconds must be at least five times heartbeatIntervalSeconds
                  description: Timings of consensus. Raise both where members are far apart.
                limits:
                  default: {}
                  type: object
                  properties:
                    storeQuota:
                      description: "Most bytes of the store; puts are refused beyond it. Absent: 40 % of storage.size; half of it for local, restored and older stores."
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                          message: give a quantity above 0, such as 10Gi
                        - rule: "!isQuantity(string(self)) || !quantity(string(self)).isLessThan(quantity('1Mi'))"
                          message: must be at least 1Mi
                    requestMax:
                      description: "Most bytes of one request, 4Ki to 64Mi. Absent: 1.5 MiB."
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                          message: give a quantity above 0, such as 10Gi
                        - rule: "!isQuantity(string(self)) || !quantity(string(self)).isLessThan(quantity('4Ki'))"
                          message: must be at least 4Ki
                        - rule: "!isQuantity(string(self)) || !quantity(string(self)).isGreaterThan(quantity('64Mi'))"
                          message: must be at most 64Mi
                    connectionsMax:
                      description: "Most client connections of one replica. Absent: 10,000."
                      type: integer
                      minimum: 1
                      maximum: 1000000
                      format: int64
                  description: Quotas and limits.
                compaction:
                  type: object
                  properties:
                    keepRevisions:
                      description: Old revisions of the store that stay readable.
                      type: integer
                      minimum: 1
                      format: int64
                    keepSeconds:
                      description: How long old revisions stay readable.
                      type: integer
                      minimum: 1
                      maximum: 315360000
                      format: int64
                  description: "History that is kept. Absent: all of it, until a client compacts it. With both, the longer one counts."
                logLevel:
                  description: "Of the replicas. debug follows each request by its id. Absent: info."
                  type: string
                  enum:
                    - debug
                    - info
                    - warn
                    - error
                auditLog:
                  description: "Keys: the replicas log who reads and writes which keys, but no values. Hashes: they log hashes in place of the keys. Absent: there is no audit log."
                  type: string
                  enum:
                    - Keys
                    - Hashes
                allowedOrigins:
                  description: "Origins of web pages that may call the store from browsers, such as `https://app.example`; `*` for all. An entry with `*` in its host or port matches no page. Absent: none."
                  maxItems: 100
                  type: array
                  items:
                    type: string
                    maxLength: 300
                    pattern: ^(\*|https?:\/\/[^\s,/?#@]+)$
                tracing:
                  type: object
                  properties:
                    endpoint:
                      type: string
                      maxLength: 2048
                      pattern: ^https?:\/\/\S+$
                      description: OTLP/HTTP URL of a collector, such as `http://collector.tracing:4318/v1/traces`.
                    sampleRatio:
                      description: "Of requests whose caller sends no trace context, this share is traced. Absent: a tenth."
                      type: number
                      minimum: 0
                      maximum: 1
                  required:
                    - endpoint
                  description: "OpenTelemetry traces of requests. Absent: none."
                paused:
                  default: false
                  description: The operator observes and reports, and changes nothing but the budget that drains go by, certificates that end, and a NetworkPolicy that keeps the operator itself out.
                  type: boolean
                replacement:
                  default:
                    mode: Automatic
                    afterSeconds: 300
                  type: object
                  properties:
                    mode:
                      default: Automatic
                      description: "Manual: a lost member is reported and waits for a person."
                      type: string
                      enum:
                        - Automatic
                        - Manual
                    afterSeconds:
                      default: 300
                      description: A member that nobody reached for so long may be replaced.
                      type: integer
                      minimum: 5
                      maximum: 604800
                      format: int64
                  description: What happens when a member is lost with its disk or its node.
                catchUpDeadlineSeconds:
                  default: 600
                  description: Newcomers that have not caught up by then are taken away again.
                  type: integer
                  minimum: 5
                  maximum: 86400
                  format: int64
                networkPolicy:
                  default:
                    enabled: true
                  type: object
                  properties:
                    enabled:
                      default: true
                      description: "False: no NetworkPolicy is made."
                      type: boolean
                    clients:
                      description: "Who reaches the client port. Absent: everybody."
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          podSelector:
                            type: object
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                maxProperties: 64
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                          namespaceSelector:
                            type: object
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                maxProperties: 64
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                          ipBlock:
                            type: object
                            properties:
                              cidr:
                                type: string
                              except:
                                type: array
                                items:
                                  type: string
                            required:
                              - cidr
                    metrics:
                      description: "Who reaches the metrics port. Absent: everybody."
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          podSelector:
                            type: object
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                maxProperties: 64
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                          namespaceSelector:
                            type: object
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                maxProperties: 64
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                          ipBlock:
                            type: object
                            properties:
                              cidr:
                                type: string
                              except:
                                type: array
                                items:
                                  type: string
                            required:
                              - cidr
                  description: The peer port is open to the store's own pods and to the operator alone.
                tls:
                  default:
                    clients: Disabled
                    metrics: Disabled
                  type: object
                  properties:
                    members:
                      description: "Required: members and the operator identify each other by certificates, which the operator issues and renews. A running store changes over while it serves: its pods are replaced twice, one after another. Absent: a new store begins with Required, unless it has an image of its own, or the operator may not write Secrets; a running store stays as it is."
                      type: string
                      enum:
                        - Disabled
                        - Required
                    clients:
                      default: Disabled
                      description: "Optional: the client port serves TLS and plain connections, so that clients can change over one by one. Required: it refuses plain connections. Replicas of 0.1.0 have no TLS."
                      type: string
                      enum:
                        - Disabled
                        - Optional
                        - Required
                    metrics:
                      default: Disabled
                      description: The same for the metrics port, with the same certificate. Probes and the chart's PodMonitor follow it.
                      type: string
                      enum:
                        - Disabled
                        - Optional
                        - Required
                    serverCertificate:
                      type: object
                      properties:
                        hosts:
                          description: Further host names and addresses for which the operator's certificate is valid, such as those of a load balancer.
                          maxItems: 32
                          type: array
                          items:
                            type: string
                            maxLength: 253
                            pattern: ^(\*\.)?[A-Za-z0-9.:-]+$
                        secretName:
                          description: "Secret with a certificate of your own, as cert-manager writes it: `tls.crt`, `tls.key` and `ca.crt`. Absent: the operator issues one for the names of the Services and pods."
                          type: string
                          minLength: 1
                          maxLength: 253
                      x-kubernetes-validations:
                        - rule: "!(has(self.hosts) && has(self.secretName))"
                          message: "give hosts or secretName, not both: hosts are for the operator's certificate"
                      description: The certificate of the ports for clients and metrics.
                    authority:
                      type: object
                      properties:
                        secretName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: "Secret with `tls.crt` and `tls.key` of an authority, and its root as `ca.crt`, as cert-manager writes it for a Certificate with `isCA: true`. For this store alone: whoever has a certificate of this authority can be a member."
                      required:
                        - secretName
                      description: "An authority of your own, which issues the certificates of members, operator and clients' port. Absent: the operator makes one for the store."
                  description: TLS.
                access:
                  type: object
                  properties:
                    enabled:
                      default: true
                      description: "False: everybody who reaches the client port may do everything. Users and roles stay."
                      type: boolean
                    audience:
                      description: "The audience that tokens must have. Absent: `NAME.NAMESPACE` of the store."
                      type: string
                      minLength: 1
                      maxLength: 253
                    serviceAccounts:
                      description: Who may use the store, with exactly these rights. Other users and roles are left as they are.
                      maxItems: 128
                      type: array
                      items:
                        type: object
                        properties:
                          namespace:
                            type: string
                            maxLength: 63
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          name:
                            type: string
                            maxLength: 253
                            pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                          keys:
                            description: The keys that its pods may read and write.
                            maxItems: 32
                            type: array
                            items:
                              type: object
                              properties:
                                right:
                                  type: string
                                  enum:
                                    - Read
                                    - Write
                                    - ReadWrite
                                prefix:
                                  description: All keys that begin with it; "" for all keys.
                                  type: string
                                  maxLength: 1024
                                key:
                                  description: One key, or with `end` the first one of a range.
                                  type: string
                                  minLength: 1
                                  maxLength: 1024
                                end:
                                  description: The range from `key` ends before this key.
                                  type: string
                                  minLength: 1
                                  maxLength: 1024
                              required:
                                - right
                              x-kubernetes-validations:
                                - rule: has(self.prefix) != has(self.key)
                                  message: give prefix or key
                                - rule: "!has(self.end) || has(self.key)"
                                  message: end needs key, the first key of the range
                          roles:
                            description: Roles that `rstore role` has made. `root` permits everything, also to manage users and roles.
                            maxItems: 16
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 512
                        required:
                          - namespace
                          - name
                    metrics:
                      default: Everybody
                      description: "Who may read metrics and the console. Users: a service account of the list, also without `keys` and `roles`, or a user with a password; everybody else gets only the probes. Needs `tls.metrics`. A change restarts the pods, one after another."
                      type: string
                      enum:
                        - Everybody
                        - Users
                  description: "Access control for pods, by the tokens of their ServiceAccounts. Absent: users and roles are managed by `rstore` alone, so removing the field leaves access control on. Needs `tls.clients`, since tokens could be read on the way."
                drains:
                  default:
                    mayInterruptService: false
                  type: object
                  properties:
                    mayInterruptService:
                      default: false
                      description: Lets the drain of a node end a replica of a store of one or two, which then is down for a while.
                      type: boolean
                  description: What a drain may do to a store that can't lose a replica.
                backup:
                  type: object
                  properties:
                    s3:
                      type: object
                      properties:
                        url:
                          type: string
                          maxLength: 1024
                          pattern: ^s3:\/\/[a-z0-9][-._a-z0-9]*(\/\S*)?$
                          description: Bucket and prefix, such as `s3://my-bucket/stores/example`.
                        endpoint:
                          description: Another server that speaks S3, such as `https://minio.example:9000`.
                          type: string
                          maxLength: 2048
                          pattern: ^https?:\/\/\S+$
                        region:
                          type: string
                          minLength: 1
                          maxLength: 64
                      required:
                        - url
                      description: S3 or a compatible service.
                    volume:
                      type: object
                      properties:
                        claimName:
                          type: string
                          maxLength: 253
                          pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                        folder:
                          description: "A folder of the volume, such as `prod/example`: without spaces, and without a leading slash or dot. Absent: the whole volume."
                          type: string
                          maxLength: 253
                          pattern: ^[^/.\s][^\s]*$
                      required:
                        - claimName
                      description: A PersistentVolumeClaim in the namespace of the store, which you create.
                    secretName:
                      description: Secret with environment variables for `rstore backup`, such as `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. Its entries are also files in `/etc/rstore/backup`.
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    serviceAccountName:
                      description: "ServiceAccount of the backup pod, for an identity in the cloud. Absent: the store's."
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    resources:
                      default:
                        requests:
                          cpu: 50m
                          memory: 128Mi
                      description: "CPU and memory of the backup pod. Absent: it requests 50m and 128Mi, without limits."
                      type: object
                      properties:
                        requests:
                          description: What the container is sure to get.
                          type: object
                          properties:
                            cpu:
                              x-kubernetes-preserve-unknown-fields: true
                              pattern: ^\+?([0-9]*[1-9][0-9]*(\.[0-9]*)?|[0-9]*\.[0-9]*[1-9][0-9]*)([numkMGTPE]|[KMGTPE]i|[eE][+-]?[0-9]+)?$
                              maxLength: 32
                              minimum: 0
                              exclusiveMinimum: true
                            memory:
                              x-kubernetes-int-or-string: true
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: give a quantity above 0, such as 10Gi
                            ephemeral-storage:
                              x-kubernetes-int-or-string: true
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: give a quantity above 0, such as 10Gi
                          x-kubernetes-preserve-unknown-fields: true
                          maxProperties: 16
                        limits:
                          description: What the container may use at most.
                          type: object
                          properties:
                            cpu:
                              x-kubernetes-preserve-unknown-fields: true
                              pattern: ^\+?([0-9]*[1-9][0-9]*(\.[0-9]*)?|[0-9]*\.[0-9]*[1-9][0-9]*)([numkMGTPE]|[KMGTPE]i|[eE][+-]?[0-9]+)?$
                              maxLength: 32
                              minimum: 0
                              exclusiveMinimum: true
                            memory:
                              x-kubernetes-int-or-string: true
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: give a quantity above 0, such as 10Gi
                            ephemeral-storage:
                              x-kubernetes-int-or-string: true
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: give a quantity above 0, such as 10Gi
                          x-kubernetes-preserve-unknown-fields: true
                          maxProperties: 16
                      x-kubernetes-validations:
                        - rule: "!(has(self.requests) && has(self.limits) && has(self.requests.memory) && has(self.limits.memory) && isQuantity(string(self.requests.memory)) && isQuantity(string(self.limits.memory)) && quantity(string(self.requests.memory)).isGreaterThan(quantity(string(self.limits.memory))))"
                          message: "a request must not be greater than the limit of the same resource: memory"
                        - rule: "!(has(self.requests) && has(self.limits) && has(self.requests.ephemeral__dash__storage) && has(self.limits.ephemeral__dash__storage) && isQuantity(string(self.requests.ephemeral__dash__storage)) && isQuantity(string(self.limits.ephemeral__dash__storage)) && quantity(string(self.requests.ephemeral__dash__storage)).isGreaterThan(quantity(string(self.limits.ephemeral__dash__storage))))"
                          message: "a request must not be greater than the limit of the same resource: ephemeral-storage"
                    everySeconds:
                      default: 10
                      description: "Time between two increments: at most what was written within this time is lost with the whole cluster."
                      type: integer
                      minimum: 1
                      maximum: 604800
                      format: int64
                    fullEverySeconds:
                      default: 86400
                      description: Time between two full copies. A restore reads all increments since the last one.
                      type: integer
                      minimum: 60
                      maximum: 31536000
                      format: int64
                    keepDays:
                      default: 30
                      description: A restore can reach any time within so many days. What it does not need is deleted.
                      type: integer
                      minimum: 1
                      maximum: 3650
                      format: int64
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.volume)
                      message: give s3 or volume
                  description: "Continuous backups by a separate pod. Absent: no backups."
                restoreFrom:
                  type: object
                  properties:
                    s3:
                      type: object
                      properties:
                        url:
                          type: string
                          maxLength: 1024
                          pattern: ^s3:\/\/[a-z0-9][-._a-z0-9]*(\/\S*)?$
                          description: Bucket and prefix, such as `s3://my-bucket/stores/example`.
                        endpoint:
                          description: Another server that speaks S3, such as `https://minio.example:9000`.
                          type: string
                          maxLength: 2048
                          pattern: ^https?:\/\/\S+$
                        region:
                          type: string
                          minLength: 1
                          maxLength: 64
                      required:
                        - url
                      description: S3 or a compatible service.
                    volume:
                      type: object
                      properties:
                        claimName:
                          type: string
                          maxLength: 253
                          pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                        folder:
                          description: "A folder of the volume, such as `prod/example`: without spaces, and without a leading slash or dot. Absent: the whole volume."
                          type: string
                          maxLength: 253
                          pattern: ^[^/.\s][^\s]*$
                      required:
                        - claimName
                      description: A PersistentVolumeClaim in the namespace of the store, which you create.
                    secretName:
                      description: Secret with environment variables for `rstore backup`, such as `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. Its entries are also files in `/etc/rstore/backup`.
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    cluster:
                      description: The `clusterId` of the lost store. Needed if the place has backups of several.
                      type: string
                      pattern: ^[0-9a-f]{16}$
                    time:
                      description: The state at this time. Changes of the last 10 seconds before it may be missing.
                      type: string
                      format: date-time
                    revision:
                      description: The state at this revision.
                      type: integer
                      minimum: 1
                      format: int64
                    raiseRevision:
                      description: "How far the new revision is above the newest one in the backups. Absent: 1000000000. Give 2000000000 if clients have used an earlier restore of these backups, or a recovery after them."
                      type: integer
                      minimum: 1
                      maximum: 1000000000000000
                      format: int64
                    without:
                      description: Names of backups to leave out, such as a damaged one. Those before them are used.
                      maxItems: 64
                      type: array
                      items:
                        type: string
                        maxLength: 253
                        pattern: ^[A-Za-z0-9][-.A-Za-z0-9]*$
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.volume)
                      message: give s3 or volume
                    - rule: "!(has(self.time) && has(self.revision))"
                      message: give time or revision, not both
                  description: The backup with which a new store begins; without time and revision, its newest state. A store that has a cluster already ignores it.
                recover:
                  type: object
                  properties:
                    plan:
                      type: string
                      pattern: ^[0-9a-f]{16}-\d{1,16}-\d{1,16}$
                      description: "`status.recovery.plan`, as you have read it. Another plan is never carried out."
                    raiseRevision:
                      description: "How far the new revision is above the newest one on the disk. Absent: 1000000000. Give 2000000000 if clients have meanwhile used another store that was made from this cluster. Set it together with `plan`: it is read when the recovery starts."
                      type: integer
                      minimum: 1
                      maximum: 1000000000000000
                      format: int64
                  required:
                    - plan
                  description: Confirms that a store whose majority is lost for good goes on with the disk that `status.recovery` names.
              x-kubernetes-validations:
                - rule: "!(has(self.version) && has(self.image))"
                  message: give version or image, not both
                - rule: "!has(self.access) || !self.access.enabled || self.tls.clients != 'Disabled'"
                  fieldPath: .access
                  message: "access needs tls.clients, Required or Optional: without TLS, tokens could be read on the way"
                - rule: has(self.access) || !has(oldSelf.access) || !oldSelf.access.enabled || self.tls.clients != 'Disabled'
                  fieldPath: .access
                  message: "removing access does not switch access control off, and without tls.clients pods have no tokens to call with: set access: {enabled: false}, and remove it when calls without a token succeed"
                - rule: "!has(self.access) || !self.access.enabled || self.access.metrics != 'Users' || self.tls.metrics != 'Disabled'"
                  fieldPath: .access
                  message: "metrics: Users needs tls.metrics, Required or Optional: without TLS, passwords and tokens could be read on the way"
                - rule: "!has(self.limits.storeQuota) || !isQuantity(string(self.limits.storeQuota)) || !isQuantity(string(self.storage.size)) || !quantity(string(self.limits.storeQuota)).isGreaterThan(quantity(string(self.storage.size)))"
                  fieldPath: .limits
                  message: "storeQuota must not be greater than storage.size: the volume would be full first"
              description: What is wanted.
            status:
              type: object
              properties:
                observedGeneration:
                  description: Generation of the spec that the status belongs to.
                  type: integer
                  format: int64
                clusterId:
                  description: Id of the cluster that the members form. Only a recovery (`spec.recover`) changes it.
                  type: string
                bootstrap:
                  description: The first member of the cluster. Written before its bootstrap.
                  type: object
                  properties:
                    clusterId:
                      type: string
                      description: 16 hexadecimal digits.
                    memberId:
                      type: string
                      description: 16 hexadecimal digits.
                  required:
                    - clusterId
                    - memberId
                foreignSlots:
                  description: Slots that had data of another cluster when their replica last answered. If an adoption finds several clusters, the slots of all are listed. The operator deletes their claims only in a recovery that a person has confirmed.
                  type: array
                  items:
                    type: integer
                    format: int64
                foreignClaims:
                  description: UIDs of claims, written by earlier operators. The operator converts them to `foreignSlots`.
                  type: array
                  items:
                    type: string
                configurationIndex:
                  description: Index of the last committed configuration that a leader has reported. A leader with a lower one runs on an old copy of its disk.
                  type: string
                diskConflict:
                  description: Disks of which each may have writes that the others lack. While one of them does not answer, the operator only starts their replicas. The record ends when only one of the disks is left, or when claim and pod of the old copy are deleted.
                  type: object
                  properties:
                    reason:
                      type: string
                      enum:
                        - DiskCopied
                        - LeaderOutdated
                      description: The reason of `Degraded`.
                    slots:
                      description: The slots of the disks. With `LeaderOutdated`, the first has the old copy.
                      type: array
                      items:
                        type: integer
                        format: int64
                    claims:
                      description: UIDs of claims, written by earlier operators. The operator converts them to `slots`.
                      type: array
                      items:
                        type: string
                  required:
                    - reason
                restore:
                  type: object
                  properties:
                    startedTime:
                      type: string
                      format: date-time
                  required:
                    - startedTime
                  description: The restore with which the store began. Written before it, and never changed.
                backup:
                  type: object
                  properties:
                    newestTime:
                      description: "The backups contain all writes up to this time. It may lag by a minute. Absent: there is none."
                      type: string
                      format: date-time
                    oldestTime:
                      description: How far back a restore can go.
                      type: string
                      format: date-time
                  description: The backups that `spec.backup` asks for.
                recovery:
                  type: object
                  properties:
                    plan:
                      type: string
                      description: Id of the plan, for `spec.recover.plan`. It changes with the disks.
                    slot:
                      type: integer
                      description: Slot of the disk that the new cluster begins with.
                      format: int64
                    clusterId:
                      type: string
                      description: Id of the lost cluster.
                    disks:
                      type: array
                      items:
                        type: object
                        properties:
                          slot:
                            type: integer
                            format: int64
                          memberId:
                            type: string
                            description: 16 hexadecimal digits.
                          lastTerm:
                            type: integer
                            description: Term of the last entry in the log.
                            format: int64
                          lastIndex:
                            type: integer
                            description: Index of the last entry in the log.
                            format: int64
                          lastWriteTime:
                            description: "Time of the last write, up to ten seconds too early. Absent: there was none."
                            type: string
                            format: date-time
                        required:
                          - slot
                          - memberId
                          - lastTerm
                          - lastIndex
                      description: The disks that are left.
                    startedTime:
                      description: When the lost members were fenced. Written before the new cluster is founded. From then on the plan is carried out to its end, unless the lost cluster elects a leader.
                      type: string
                      format: date-time
                    raiseRevision:
                      description: "`spec.recover.raiseRevision`, as it was at `startedTime`."
                      type: integer
                      format: int64
                  required:
                    - plan
                    - slot
                    - clusterId
                    - disks
                  description: What is left of a store whose majority is lost for good, and the plan to go on with it. What was written after the last entry can't be known.
                replicas:
                  description: Number of pods.
                  type: integer
                  format: int64
                readyReplicas:
                  description: Number of replicas that serve linearizable requests.
                  type: integer
                  format: int64
                ready:
                  description: Ready and wanted replicas, such as 3/3.
                  type: string
                summary:
                  description: Healthy, Unknown (NotObserved), or the reason of the most important condition.
                  type: string
                selector:
                  description: Label selector of the pods, for the scale subresource.
                  type: string
                leader:
                  description: Name of the leader.
                  type: string
                members:
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - id
                  type: array
                  items:
                    type: object
                    properties:
                      id:
                        type: string
                        description: 16 hexadecimal digits.
                      name:
                        type: string
                      slot:
                        description: "Ordinal of the member's pod. Absent: not known."
                        type: integer
                        format: int64
                      role:
                        type: string
                        enum:
                          - Leader
                          - Follower
                          - Learner
                          - Leaving
                      caughtUp:
                        type: boolean
                        description: Whether the member has nearly all of the leader's log.
                      health:
                        type: string
                        enum:
                          - Healthy
                          - CatchingUp
                          - Unreachable
                          - Lost
                          - Unknown
                      since:
                        type: string
                        format: date-time
                        description: When `health` got its present value.
                      incarnation:
                        description: The highest number of starts that the member reported. A disk that reports fewer is an old copy.
                        type: string
                    required:
                      - id
                      - name
                      - role
                      - caughtUp
                      - health
                      - since
                version:
                  description: Version of the replicas, if all have the same.
                  type: string
                clusterVersion:
                  description: The highest cluster version that a replica has reported. Replicas of 0.1.0 report none, and can't read the data of a version above 1.
                  type: integer
                  format: int64
                image:
                  description: The image in use. Once the store has a cluster or a running pod, only an edit of spec.version or spec.image changes it, so that a new operator restarts nothing.
                  type: object
                  properties:
                    requested:
                      type: string
                    resolved:
                      type: string
                    before:
                      description: The image from before spec.version or spec.image was added. Until all pods have the new one, removing the field brings it back.
                      type: string
                  required:
                    - requested
                    - resolved
                rollingSince:
                  description: When the rolling change in progress began.
                  type: string
                  format: date-time
                ignoredRestart:
                  description: A restart request (kubectl.kubernetes.io/restartedAt) from before operators supported them. It is ignored.
                  type: string
                lostFields:
                  description: Fields that an older CustomResourceDefinition removed from this generation of the spec. The store is paused until the next edit of its spec.
                  type: object
                  properties:
                    generation:
                      type: integer
                      format: int64
                    names:
                      type: array
                      items:
                        type: string
                  required:
                    - generation
                    - names
                change:
                  type: object
                  properties:
                    kind:
                      type: string
                      enum:
                        - ChangeMembership
                        - DeleteClaim
                        - Restart
                        - StopSlots
                    reason:
                      type: string
                    startedTime:
                      type: string
                      format: date-time
                    triedTime:
                      description: "Time of the last attempt, at most half a minute too early. Absent: startedTime."
                      type: string
                      format: date-time
                    configurationIndex:
                      type: string
                      description: Index of the configuration that the step was planned with.
                    slot:
                      type: integer
                      format: int64
                    uid:
                      description: UID of the claim or the pod.
                      type: string
                    voters:
                      description: The new voters, for ChangeMembership.
                      type: array
                      items:
                        type: string
                        description: 16 hexadecimal digits.
                  required:
                    - kind
                    - reason
                    - startedTime
                    - configurationIndex
                  description: The disruptive step in progress. Written before the step, and cleared when its effect is observed.
                scaleOut:
                  description: The scale-out that is in progress or was given up.
                  type: object
                  properties:
                    generation:
                      type: integer
                      format: int64
                    target:
                      type: integer
                      format: int64
                    from:
                      type: integer
                      description: The lowest ordinal of a new member.
                      format: int64
                    startedTime:
                      type: string
                      format: date-time
                    givenUp:
                      type: integer
                      description: Number of attempts that were given up.
                      format: int64
                    retryTime:
                      type: string
                      format: date-time
                    keptClaims:
                      type: array
                      items:
                        type: string
                      description: UIDs of older claims, which are never deleted with the new members. If one of them is gone, all claims are kept.
                  required:
                    - generation
                    - target
                    - from
                    - startedTime
                    - givenUp
                    - keptClaims
                settledReplicas:
                  description: The last number of replicas that was reached completely.
                  type: integer
                  format: int64
                volumeSize:
                  description: Size of the smallest volume in use, which is the lowest value for spec.storage.size.
                  type: string
                  maxLength: 32
                lastObservedTime:
                  description: Time of the last observation. If it is older than five minutes, the status may be outdated.
                  type: string
                  format: date-time
                conditions:
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        enum:
                          - Available
                          - Progressing
                          - Degraded
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                      message:
                        type: string
                      observedGeneration:
                        type: integer
                        format: int64
                      lastTransitionTime:
                        type: string
                        format: date-time
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - observedGeneration
                      - lastTransitionTime
              description: The observed state of the store, and what the operator does.
              default:
                summary: NotObserved
                conditions:
                  - type: Available
                    status: Unknown
                    reason: NotObserved
                    message: "no operator has observed this store yet. If this lasts for a minute, no operator is running, or none watches this namespace: see `kubectl get deployments --all-namespaces --selector app.kubernetes.io/name=rstore-operator`, and watchNamespaces in the values of its Helm release"
                    observedGeneration: 0
                    lastTransitionTime: 1970-01-01T00:00:00Z
                  - type: Progressing
                    status: Unknown
                    reason: NotObserved
                    message: "no operator has observed this store yet. If this lasts for a minute, no operator is running, or none watches this namespace: see `kubectl get deployments --all-namespaces --selector app.kubernetes.io/name=rstore-operator`, and watchNamespaces in the values of its Helm release"
                    observedGeneration: 0
                    lastTransitionTime: 1970-01-01T00:00:00Z
                  - type: Degraded
                    status: Unknown
                    reason: NotObserved
                    message: "no operator has observed this store yet. If this lasts for a minute, no operator is running, or none watches this namespace: see `kubectl get deployments --all-namespaces --selector app.kubernetes.io/name=rstore-operator`, and watchNamespaces in the values of its Helm release"
                    observedGeneration: 0
                    lastTransitionTime: 1970-01-01T00:00:00Z
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 50 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'a name of at most 50 letters, digits and "-", beginning with a letter: pods and Services are named after it'
            - rule: (!isQuantity(string(self.spec.storage.size))) || (!quantity(string(self.spec.storage.size)).isLessThan(quantity(string(oldSelf.spec.storage.size)))) || (has(self.status) && has(self.status.volumeSize) && isQuantity(self.status.volumeSize) && !quantity(string(self.spec.storage.size)).isLessThan(quantity(self.status.volumeSize)))
              fieldPath: .spec.storage.size
              message: "volumes can't shrink: the size can go back to status.volumeSize at the least. If a new store has no claims or only Pending ones, delete the store and these claims, and create it again"
            - rule: "!(has(self.spec.version) && self.spec.version == '0.1.0' || has(self.spec.image) && self.spec.image.matches('(^|/)rstore-replica:0[.]1[.]0(@|$)')) || (has(oldSelf.spec.version) && oldSelf.spec.version == '0.1.0' || has(oldSelf.spec.image) && oldSelf.spec.image.matches('(^|/)rstore-replica:0[.]1[.]0(@|$)')) || !has(self.status) || !has(self.status.clusterVersion) || self.status.clusterVersion <= 1"
              fieldPath: .spec
              message: "replicas of 0.1.0 can't read the data of this store, because its cluster version (status.clusterVersion) is above 1: keep version 0.2.0 or newer"
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.ready
          description: Ready and wanted replicas
        - name: Leader
          type: string
          jsonPath: .status.leader
        - name: Version
          type: string
          jsonPath: .status.version
        - name: Status
          type: string
          jsonPath: .status.summary
        - name: Change
          type: string
          jsonPath: .status.change.reason
          description: The step under way
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Observed
          type: date
          jsonPath: .status.lastObservedTime
          description: "How long ago the operator last observed the store: after five minutes the rest is unknown"
{{- end }}
