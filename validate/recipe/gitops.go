package recipe

// This file reads the Helm releases in the resources of Argo CD and Flux.

import (
	"cmp"
	"fmt"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// query returns the yq expression that selects a field of the resource within its file.
func (d document) query(field string) string {
	condition := fmt.Sprintf(".kind == %q and .metadata.name == %q", d.text("kind"), d.text("metadata", "name"))
	if namespace := d.text("metadata", "namespace"); namespace != "" {
		condition += fmt.Sprintf(" and .metadata.namespace == %q", namespace)
	}
	return "select(" + condition + ") | " + field
}

// argoReleases returns a release for each source of an Argo CD Application.
func (r *Repository) argoReleases(application document) []chartRelease {
	sources := application.list("spec", "sources")
	if len(sources) == 0 {
		return []chartRelease{r.argoRelease(application, application.get("spec", "source"), ".spec.source")}
	}

	var releases []chartRelease
	for i, source := range sources {
		releases = append(releases, r.argoRelease(application, source, fmt.Sprintf(".spec.sources[%d]", i)))
	}
	return releases
}

// argoRelease returns the release for the source at the given field of an Application.
func (r *Repository) argoRelease(application document, source value, field string) chartRelease {
	name := application.text("metadata", "name")
	helm := source.get("helm")
	c := chartRelease{
		file:         application.file,
		name:         cmp.Or(helm.text("releaseName"), name),
		namespace:    application.text("spec", "destination", "namespace"),
		repository:   source.text("repoURL"),
		chart:        source.text("chart"),
		version:      source.text("targetRevision"),
		isIncomplete: helm.has("fileParameters"),
		deployed:     finding.NewCommand("argocd", "app", "manifests", name),
	}

	// The address of a registry has no scheme, unless the address includes the chart.
	if !strings.Contains(c.repository, "://") {
		c.repository = "oci://" + c.repository
	} else if c.chart == "" && strings.HasPrefix(c.repository, "oci://") {
		c.repository, c.chart = path.Split(c.repository)
	}

	// Only a path such as $values/kafka.yaml refers to a Git repository. Others are in the chart.
	for _, entry := range helm.list("valueFiles") {
		if reference, file, _ := strings.Cut(entry.text(), "/"); strings.HasPrefix(reference, "$") {
			r.addValuesFile(&c, file)
		} else if entry.text() != "values.yaml" {
			c.isIncomplete = true
		}
	}

	// Argo CD ignores values if valuesObject is set.
	for _, key := range []string{"values", "valuesObject"} {
		if helm.has(key) {
			c.valuesQuery = application.query(field + ".helm." + key)
		}
	}

	for _, parameter := range helm.list("parameters") {
		c.settings = append(c.settings, argoSetting(parameter)...)
	}
	return c
}

// argoSetting returns the option that Argo CD passes to Helm for a parameter.
func argoSetting(parameter value) []string {
	option := "--set"
	if parameter.text("forceString") == "true" {
		option = "--set-string"
	}

	// For Helm, a comma separates settings unless it is in a list such as {a,b}.
	name := parameter.text("name")
	setting := withoutSecret(name, parameter.text("value"))
	if !strings.HasPrefix(setting, "{") {
		setting = strings.ReplaceAll(strings.ReplaceAll(setting, `\,`, ","), ",", `\,`)
	}
	return []string{option, name + "=" + setting}
}

// fluxRelease returns the release of a Flux HelmRelease.
func (r *Repository) fluxRelease(resource document) chartRelease {
	spec := resource.get("spec")
	name := resource.text("metadata", "name")
	namespace := resource.text("metadata", "namespace")
	if target := spec.text("targetNamespace"); target != "" {
		name = target + "-" + name // Flux's default
	}

	c := chartRelease{
		file:         resource.file,
		name:         cmp.Or(spec.text("releaseName"), name),
		namespace:    cmp.Or(spec.text("targetNamespace"), namespace),
		isIncomplete: spec.has("postRenderers") || spec.has("chart", "spec", "valuesFiles"),
	}
	r.setFluxChart(&c, spec)

	c.deployed = finding.NewCommand("helm", "get", "manifest", c.name)
	if storage := cmp.Or(spec.text("storageNamespace"), namespace); storage != "" {
		c.deployed = c.deployed.With("--namespace", storage)
	}

	if spec.has("values") {
		c.valuesQuery = resource.query(".spec.values")
	}
	for _, reference := range spec.list("valuesFrom") {
		// No rule depends on a single password.
		if !release.LooksSecret(reference.text("targetPath")) {
			c.isIncomplete = true
		}
	}
	return c
}

// setFluxChart sets the repository, chart and version from the specification of a HelmRelease.
func (r *Repository) setFluxChart(c *chartRelease, spec value) {
	if reference := spec.get("chartRef"); reference.has("name") {
		source := r.chartSource(reference, c.file).get("spec")
		c.repository, c.chart = path.Split(source.text("url"))
		c.chart = cmp.Or(c.chart, reference.text("name"))
		c.version = cmp.Or(source.text("ref", "semver"), source.text("ref", "tag"))
		c.isIncomplete = c.isIncomplete || source.has("ref", "digest")
		return
	}

	chart := spec.get("chart", "spec")
	c.chart = chart.text("chart")
	c.version = chart.text("version")
	c.repository = r.chartSource(chart.get("sourceRef"), c.file).text("spec", "url")
}

func (r *Repository) findChartSources() []document {
	return sliceutil.Filter(r.documentsWith("source.toolkit.fluxcd.io/"), func(d document) bool {
		return d.text("kind") == "HelmRepository" || d.text("kind") == "OCIRepository"
	})
}

// chartSource returns the nearest resource that a reference in a file names, or a missing value.
func (r *Repository) chartSource(reference value, file string) value {
	matches := sliceutil.Filter(r.chartSources(), func(d document) bool {
		return d.text("kind") == reference.text("kind") && d.text("metadata", "name") == reference.text("name")
	})
	source, _ := nearest(matches, file, func(d document) string { return d.file })
	return source.value
}
