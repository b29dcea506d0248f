{{/* Checks of the vendor's arguments and manifests. values.schema.json checks the users' values. */}}

{{- define "decant-agent.checkArguments" -}}
{{- if not (and (kindIs "map" .) (kindIs "map" .root) (kindIs "string" .manifests)) -}}
  {{- fail "decant-agent: call decant-agent.add with (dict \"root\" $ \"manifests\" TEXT \"driver\" NAME \"plugin\" CONTAINER)." -}}
{{- end -}}
{{- if not (hasKey (.root.Subcharts | default dict) "decant-agent") -}}
  {{- fail "decant-agent: \"root\" must be the context $ of a chart that depends on decant-agent without an alias." -}}
{{- end -}}
{{- $known := list "root" "manifests" "driver" "plugin" "preStop" "traits" "bundle" "namespace" -}}
{{- range $key, $_ := . -}}
  {{- if not (has $key $known) }}{{ fail (printf "decant-agent: unknown argument %q. Use one of: %s." $key (join ", " $known)) }}{{ end -}}
{{- end -}}
{{- if not .driver }}{{ fail "decant-agent: set \"driver\" to the name of your CSI driver." }}{{ end -}}
{{- range $key := list "driver" "bundle" -}}
  {{- $name := get $ $key | default "" | toString -}}
  {{- if and $name (not (regexMatch "^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$" $name)) -}}
    {{- fail (printf "decant-agent: %q is not valid for %q. Use up to 63 letters, digits, dots, dashes and underscores, with a letter or digit at each end." $name $key) -}}
  {{- end -}}
{{- end -}}
{{- if and .plugin .preStop }}{{ fail "decant-agent: \"plugin\" and \"preStop\" are alternatives. Remove one of them." }}{{ end -}}
{{- include "decant-agent.checkTraits" (.traits | default dict) -}}
{{- end -}}

{{/* Decant ignores an annotation that it cannot read, so a mistake would otherwise go unnoticed. */}}
{{- define "decant-agent.checkTraits" -}}
{{- $mode := "(RWO|ROX|RWX|RWOP|ReadWriteOnce|ReadOnlyMany|ReadWriteMany|ReadWriteOncePod)" -}}
{{- $traits := dict
      "access-modes" (list (printf "%s(, *%s)*" $mode $mode) "a list such as ReadWriteOnce,ReadOnlyMany")
      "exact-restores" (list "true|false|read-only" "true, false or read-only")
      "fill-mode" (list "direct|worker" "direct or worker")
      "max-snapshots" (list "[0-9]{1,9}" "a whole number")
      "provision-in-namespace" (list "true|false|tags" "true, false or tags") -}}
{{- range list "background-restores" "changed-block-tracking" "detach-stops-writes" "exact-clones"
      "outlives-nodes" "private-storage"
      "read-only-views" "reads-as-zeros" "safe-direct-mode" "safe-duplicate-pvs" "slow-restores" "snapshots-atomic"
      "snapshots-cross-zones" "snapshots-outlive-volume" "snapshots-restorable" "zero-beyond-image" -}}
  {{- $_ := set $traits . (list "true|false" "true or false") -}}
{{- end -}}
{{- if not (kindIs "map" .) }}{{ fail "decant-agent: \"traits\" must be a dict, such as (dict \"private-storage\" true)." }}{{ end -}}
{{- range $name, $value := . -}}
  {{- $rule := get $traits $name -}}
  {{- if not $rule }}{{ fail (printf "decant-agent: unknown trait %q. Use one of: %s." $name (keys $traits | sortAlpha | join ", ")) }}{{ end -}}
  {{- if not (regexMatch (printf "^(%s)$" (first $rule)) (toString $value)) -}}
    {{- fail (printf "decant-agent: the trait %s is %q, but must be %s." $name (toString $value) (last $rule)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "decant-agent.checkDaemonSet" -}}
{{- $pod := .object.spec.template.spec -}}
{{- $where := printf "DaemonSet %s" .object.metadata.name -}}
{{- $namespace := .object.metadata.namespace | default .releaseNamespace -}}
{{- if ne $namespace .namespace -}}
  {{- fail (printf "decant-agent: %s is in namespace %s, but the bundle is in %s. Set \"namespace\" to %s." $where $namespace .namespace $namespace) -}}
{{- end -}}
{{- if not (or .plugin .preStop) -}}
  {{- fail (printf "decant-agent: set \"plugin\" to the container of %s that serves the CSI socket." $where) -}}
{{- end -}}
{{- $containers := concat ($pod.initContainers | default list) ($pod.containers | default list) -}}
{{- range $field, $existing := dict "containers" $containers "volumes" $pod.volumes -}}
  {{- range $added := get $.sidecar $field }}{{ range $existing }}{{ if eq .name $added.name -}}
    {{- fail (printf "decant-agent: %s already has %s among its %s. Remove or rename it." $where .name $field) -}}
  {{- end }}{{ end }}{{ end -}}
{{- end -}}
{{- $users := dict -}}
{{- range $container := $containers }}{{ range .ports }}{{ if eq (.protocol | default "TCP") "TCP" -}}
  {{- $_ := set $users (int .containerPort | toString) (print "container " $container.name) -}}
{{- end }}{{ end }}{{ end -}}
{{- range $annotation, $port := .ports -}}
  {{- $value := get (dict "agent-port" "decant-agent.port" "metrics-port" "decant-agent.metrics.port") $annotation -}}
  {{- with get $users $port }}{{ fail (printf "decant-agent: port %s of %s is already used by %s. Set %s to another port." $port $where . $value) }}{{ end -}}
  {{- $_ := set $users $port $value -}}
{{- end -}}
{{- end -}}
