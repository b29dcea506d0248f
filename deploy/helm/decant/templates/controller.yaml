{{- include "decant.check" . }}
{{ include "decant.controller" . }}
