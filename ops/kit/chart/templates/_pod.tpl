{{- /* What the control pod and the worker pods have in common. "role" is the key of their values. */ -}}

{{- define "steelworks.release" -}}
app.kubernetes.io/name: steelworks
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "steelworks.labels" -}}
{{ include "steelworks.release" . }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "steelworks.joinSecret" -}}
{{ .Values.join.existingSecret | default (print .Release.Name "-join") | quote }}
{{- end }}

{{- define "steelworks.podMetadata" -}}
labels:
  {{- include "steelworks.labels" . | nindent 2 }}
annotations:
  # A node reads its settings only when it starts.
  checksum/settings: {{ (get .Values .role).settings | sha256sum | quote }}
{{- end }}

{{- define "steelworks.pod" -}}
{{- $own := get .Values .role -}}
terminationGracePeriodSeconds: {{ int .Values.gracePeriodSeconds }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # The default would make the node's private keys readable by the group at every start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
nodeSelector: {{ toJson $own.nodeSelector }}
tolerations: {{ toJson $own.tolerations }}
{{- end }}

{{- define "steelworks.container" -}}
{{- $own := get .Values .role -}}
image: {{ quote .Values.image }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  {{- /* Kubernetes would expand $(NAME) and shorten $$. */}}
  {{- range $name, $value := $own.env }}
  - {name: {{ quote $name }}, value: {{ replace "$" "$$" $value | toJson }}}
  {{- end }}
{{- with $own.envSecret }}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end }}
startupProbe:
  httpGet: {path: /healthz, port: health}
  periodSeconds: 2
  failureThreshold: 300
readinessProbe:
  httpGet: {path: /readyz, port: health}
  periodSeconds: 5
  timeoutSeconds: 5
# A restart may discard the only copy of a run's newest state, so the node gets two minutes to answer.
livenessProbe:
  httpGet: {path: /healthz, port: health}
  periodSeconds: 20
  timeoutSeconds: 10
  failureThreshold: 6
{{- end }}

{{- define "steelworks.mounts" -}}
- {name: state, mountPath: /var/lib/steelworks}
- {name: shm, mountPath: /dev/shm}
- {name: tmp, mountPath: /tmp}
- {name: join, mountPath: /run/steel/join, readOnly: true}
- {name: settings, mountPath: /run/steel/settings, readOnly: true}
{{- if .Values.sharedClaim }}
- {name: shared, mountPath: /shared}
{{- end }}
{{- end }}

{{- /* "joinFile" is the only key of the join Secret that the pod sees. */ -}}
{{- define "steelworks.volumes" -}}
- {name: shm, emptyDir: {medium: Memory, sizeLimit: {{ quote (get .Values .role).sharedMemory }}}}
- {name: tmp, emptyDir: {}}
- name: join
  secret:
    secretName: {{ include "steelworks.joinSecret" . }}
    defaultMode: 0440
    items: [{key: {{ .joinFile }}, path: {{ .joinFile }}}]
- name: settings
  configMap:
    name: {{ .Release.Name }}-settings
    items: [{key: {{ .role }}.conf, path: node.conf}]
{{- with .Values.sharedClaim }}
- {name: shared, persistentVolumeClaim: {claimName: {{ quote . }}}}
{{- end }}
{{- end }}
