{{- include "decant.check" . }}
{{- if .Values.classesWithoutCsi.rewriteClaims }}
{{- include "decant.objects" (dict "root" . "file" "optional/front-classes.yaml") }}
{{- end }}
{{- if .Values.classesWithoutCsi.hostDirectories }}
{{- include "decant.objects" (dict "root" . "file" "optional/host-directories.yaml") }}
{{- end }}
