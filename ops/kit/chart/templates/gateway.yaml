{{- with .Values.gateway }}
{{- if .host }}
{{- $name := print $.Release.Name "-api" }}
{{- $gateway := required "gateway.host needs gateway.name, the Gateway that serves it" .name }}
{{- $authority := required "gateway.host needs gateway.caConfigMap, a ConfigMap with ca.pem under the key ca.crt" .caConfigMap }}
# Not every Gateway routes to a headless Service such as that of the control pod.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "steelworks.release" $ | nindent 4 }}
spec:
  selector:
    {{- include "steelworks.labels" (dict "Release" $.Release "role" "control") | nindent 4 }}
  ports:
    - {name: https, appProtocol: https, port: 7600}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ $name }}
  labels:
    {{- include "steelworks.release" $ | nindent 4 }}
spec:
  parentRefs:
    - name: {{ quote $gateway }}
      {{- with .namespace }}
      namespace: {{ quote . }}
      {{- end }}
      {{- with .listener }}
      sectionName: {{ quote . }}
      {{- end }}
  hostnames: [{{ quote .host }}]
  rules:
    - backendRefs: [{name: {{ $name }}, port: 7600}]
      # Uploads, downloads and event streams have no time limit.
      timeouts: {request: 0s}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "steelworks.release" $ | nindent 4 }}
spec:
  targetRefs: [{group: "", kind: Service, name: {{ $name }}}]
  validation:
    caCertificateRefs: [{group: "", kind: ConfigMap, name: {{ quote $authority }}}]
    hostname: {{ (fromJson $.Values.join.control).host | default (print $.Release.Name "-control") | quote }}
{{- end }}
{{- end }}
