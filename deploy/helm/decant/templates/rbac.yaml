{{- include "decant.check" . }}
{{- /* The release's own namespace is made by "helm install --create-namespace", or is there. */ -}}
{{- range $document := splitList "\n---\n" (include "decant.file" (dict "root" . "file" "rbac/00-namespaces.yaml")) }}
{{- if not (or (contains (printf "\n  name: %s\n" $.Release.Namespace) $document) (include "decant.namespaceOfOthers" $)) }}
---
{{ $document }}
{{- end }}
{{- end }}
{{- range $path, $_ := .Files.Glob "manifests/rbac/*.yaml" }}
{{- if not (regexMatch "/(00-namespaces|gateway|admission[a-z-]*).yaml$" $path) }}
{{- include "decant.objects" (dict "root" $ "file" (trimPrefix "manifests/" $path)) }}
{{- end }}
{{- end }}
