{{- $pod := dict "Values" .Values "Release" .Release "role" "control" "joinFile" "control.join" }}
{{- $tokens := dict "admin" .Values.control.adminTokenSecret "viewer" .Values.control.viewerTokenSecret }}
# The Service's name is the host in the join file, and resolves to the pod's own address.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-control
  labels:
    {{- include "steelworks.labels" $pod | nindent 4 }}
spec:
  clusterIP: None
  # The node needs its own name in order to become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "steelworks.labels" $pod | nindent 4 }}
  ports:
    - {name: https, appProtocol: https, port: 7600}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-control
  labels:
    {{- include "steelworks.labels" $pod | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ .Release.Name }}-control
  # With the default policy, an upgrade does not replace a pod that never became ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "steelworks.labels" $pod | nindent 6 }}
  template:
    metadata:
      {{- include "steelworks.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "steelworks.pod" $pod | nindent 6 }}
      containers:
        - name: node
          args:
            - node
            - --join=/run/steel/join/control.join
            - --config=/run/steel/settings/node.conf
            - --dir=/var/lib/steelworks/node
            - --bind=$(POD_IP)
            - --health-port=7601
            - --workers=0
            - --https
            {{- range $role, $secret := $tokens }}
            {{- if $secret }}
            - --{{ $role }}-token-file=/run/steel/{{ $role }}/token
            {{- end }}
            {{- end }}
          ports:
            - {name: https, containerPort: 7600}
            - {name: health, containerPort: 7601}
          resources: {{ toJson .Values.control.resources }}
          {{- include "steelworks.container" $pod | nindent 10 }}
          volumeMounts:
            {{- include "steelworks.mounts" $pod | nindent 12 }}
            {{- range $role, $secret := $tokens }}
            {{- if $secret }}
            - {name: {{ $role }}, mountPath: /run/steel/{{ $role }}, readOnly: true}
            {{- end }}
            {{- end }}
      volumes:
        {{- include "steelworks.volumes" $pod | nindent 8 }}
        {{- range $role, $secret := $tokens }}
        {{- with $secret }}
        - name: {{ $role }}
          secret: {secretName: {{ quote . }}, defaultMode: 0440, items: [{key: token, path: token}]}
        {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.control.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.control.storage }}}
