{{- /* The RoleBindings that prepare each namespace in the value `teams`. */ -}}
{{- include "decant.check" . }}
{{- $protection := not (has "protection" (include "decant.disabledFeatures" . | splitList " ")) }}
{{- $controller := list (dict "kind" "ServiceAccount" "name" "decant-controller" "namespace" .Release.Namespace) }}
{{- $gateway := .Values.gateway }}
{{- range $namespace, $team := .Values.teams }}
  {{- if has $namespace (list $.Release.Namespace $.Values.volumesNamespace) }}
    {{- fail (printf "teams.%s is one of Decant's own namespaces. Remove it" $namespace) }}
  {{- end }}
  {{- if and $team.hooks (not $protection) }}
    {{- fail (printf "teams.%s.hooks has no effect with protection.enabled=false" $namespace) }}
  {{- end }}
  {{- range $role, $wanted := dict "exports" $protection "restores" $protection "hooks" $team.hooks "logins" $team.logins }}
    {{- if $wanted }}
      {{- include "decant.teamBinding" (dict "root" $ "namespace" $namespace "name" $role "kind" "ClusterRole" "role" $role "subjects" $controller) }}
    {{- end }}
  {{- end }}
  {{- $members := list }}
  {{- range $kind, $names := dict "Group" $team.groups "User" $team.users }}
    {{- range $names }}{{ $members = append $members (dict "apiGroup" "rbac.authorization.k8s.io" "kind" $kind "name" .) }}{{ end }}
  {{- end }}
  {{- range $team.serviceAccounts }}{{ $members = append $members (dict "kind" "ServiceAccount" "namespace" $namespace "name" .) }}{{ end }}
  {{- /* Users of an exposed gateway need no access to Decant's pods. */}}
  {{- if and $members $gateway.enabled (not $gateway.url) (not $gateway.ingress.enabled) }}
    {{- include "decant.teamBinding" (dict "root" $ "namespace" $.Release.Namespace "name" $namespace "kind" "Role" "role" "port-forward" "subjects" $members) }}
  {{- end }}
{{- end }}

{{- /* The names differ from those in the manual, because Helm does not take over existing RoleBindings. */}}
{{- define "decant.teamBinding" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "decant.renamed" (dict "root" .root "name" (printf "decant-team-%s" .name)) }}
  namespace: {{ quote .namespace }}
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ .kind }}
  name: {{ include "decant.renamed" (dict "root" .root "name" (printf "decant-%s" .role)) }}
subjects: {{ toJson .subjects }}
{{- end }}
