package org.steelworks.ops.admin.notices;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The content of {@code ops/licenses/libraries.yaml}.
 *
 * @param standard for each text that many libraries share, the licence names that need it
 * @param individual the names of licences that need a library's own text
 */
record LicenceCatalog(Map<String, List<String>> standard, List<String> individual, List<Component> components) {
    static final String FILE = "libraries.yaml";

    /** @param jars glob patterns of the jars that contain this code */
    record Component(String name, List<String> jars, String source, List<String> texts) {
        boolean isIn(Path jar) {
            return jars.stream()
                    .anyMatch(glob ->
                            jar.getFileSystem().getPathMatcher("glob:" + glob).matches(jar.getFileName()));
        }
    }

    static LicenceCatalog read(Path folder) throws IOException {
        return new YAMLMapper().readValue(folder.resolve(FILE).toFile(), LicenceCatalog.class);
    }

    List<String> standardTexts(String licence) {
        return standard.keySet().stream()
                .filter(text -> standard.get(text).contains(licence))
                .toList();
    }

    List<Component> componentsOf(Path jar) {
        return components.stream().filter(component -> component.isIn(jar)).toList();
    }

    /** Whether a component names this version of the jar. */
    boolean namesExactly(Path jar) {
        return components.stream()
                .anyMatch(
                        component -> component.jars().contains(jar.getFileName().toString()));
    }
}
