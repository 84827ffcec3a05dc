{{- $pod := dict "Values" .Values "Release" .Release "role" "workers" "joinFile" "workers.invite" }}
{{- $resources := deepCopy .Values.workers.resources }}
{{- $gpus := int .Values.workers.gpus }}
{{- if $gpus }}
{{- $resources = merge $resources (dict "limits" (dict "nvidia.com/gpu" $gpus)) }}
{{- end }}
{{- /* helm upgrade --reuse-values lacks the keys that are newer than the release. */}}
{{- $storage := .Values.workers.storage | default "10Gi" }}
{{- /* A kubelet that is short of disk space first evicts the pods that use more than they request. */}}
{{- if not (or .Values.workers.storageClass (dig "limits" "ephemeral-storage" "" $resources)) }}
{{- $resources = merge $resources (dict "requests" (dict "ephemeral-storage" $storage)) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-workers
  labels:
    {{- include "steelworks.labels" $pod | nindent 4 }}
spec:
  replicas: {{ int .Values.workers.replicas }}
  # An additional pod would wait for GPUs that the old pods have.
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  selector:
    matchLabels:
      {{- include "steelworks.labels" $pod | nindent 6 }}
  template:
    metadata:
      {{- include "steelworks.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "steelworks.pod" $pod | nindent 6 }}
      {{- with .Values.workers.runtimeClassName }}
      runtimeClassName: {{ quote . }}
      {{- end }}
      # Two pods on one host could hold all copies of a part of a run's state.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "steelworks.labels" $pod | nindent 18 }}
      containers:
        - name: node
          args:
            - node
            - --join=/run/steel/join/workers.invite
            - --config=/run/steel/settings/node.conf
            - --dir=/var/lib/steelworks/node
            - --name=$(POD_NAME)
            - --host=$(POD_IP)
            - --health-port=7601
            - --workers={{ $gpus | default (int .Values.workers.cpuProcesses) }}
            - --worker-logs-to-stderr
          ports:
            - {name: health, containerPort: 7601}
          resources: {{ toJson $resources }}
          {{- include "steelworks.container" $pod | nindent 10 }}
          volumeMounts:
            {{- include "steelworks.mounts" $pod | nindent 12 }}
      volumes:
        {{- with .Values.workers.storageClass }}
        - name: state
          ephemeral:
            volumeClaimTemplate:
              spec:
                accessModes: [ReadWriteOnce]
                storageClassName: {{ quote . }}
                resources:
                  requests: {storage: {{ quote $storage }}}
        {{- else }}
        - {name: state, emptyDir: {}}
        {{- end }}
        {{- include "steelworks.volumes" $pod | nindent 8 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-workers
  labels:
    {{- include "steelworks.labels" $pod | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "steelworks.labels" $pod | nindent 6 }}
