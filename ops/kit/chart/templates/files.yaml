{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) }}
{{- fail "the release's name becomes a host name: give at most 40 letters, digits and hyphens, starting with a letter" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-settings
  labels:
    {{- include "steelworks.release" . | nindent 4 }}
data:
  control.conf: {{ toJson .Values.control.settings }}
  workers.conf: {{ toJson .Values.workers.settings }}
{{- with .Values.join }}
{{- if .existingSecret }}
{{- if or .control .invitation }}
{{- fail "join.existingSecret replaces join.control and join.invitation: give either the Secret or the files" }}
{{- end }}
{{- else }}
{{- if not (hasKey (fromJson .control) "enrolmentKey") }}
{{- fail "join.control is not a control node's join file: add --set-file join.control=steel-certs/node-1.join" }}
{{- end }}
{{- $host := (fromJson .control).host }}
{{- if ne (splitList "." $host | first) (print $.Release.Name "-control") }}
{{- fail (printf "join.control is for the host %s: create it with steel cert init --host %s-control" $host $.Release.Name) }}
{{- end }}
{{- if or (hasKey (fromJson .invitation) "Error") (hasKey (fromJson .invitation) "keyStore") }}
{{- fail "join.invitation is not an invitation: add --set-file join.invitation=FILE, with the file from steel cert invite" }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "steelworks.joinSecret" $ }}
  labels:
    {{- include "steelworks.release" $ | nindent 4 }}
data:
  control.join: {{ b64enc .control | quote }}
  workers.invite: {{ b64enc .invitation | quote }}
{{- end }}
{{- end }}
