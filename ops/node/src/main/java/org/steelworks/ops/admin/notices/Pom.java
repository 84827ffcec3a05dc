package org.steelworks.ops.admin.notices;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.parser.Parser;

/**
 * What a POM in Maven's local repository declares or inherits.
 *
 * @param folder the artifact's folder, relative to the repository
 * @param project the address of the project, or empty
 */
record Pom(Path folder, List<String> licences, String project) {

    /** @param folder the absolute folder of one version of an artifact */
    static Pom read(Path folder) throws IOException {
        Path file = folder.resolve(folder.getParent().getFileName() + "-" + folder.getFileName() + ".pom");
        Document xml = Jsoup.parse(file, null, "", Parser.xmlParser());
        String parentGroup = text(xml, "parent > groupId");
        String group = text(xml, "groupId").isEmpty() ? parentGroup : text(xml, "groupId");
        Path repository =
                folder.resolve("../".repeat(group.split("\\.").length + 2)).normalize();
        List<String> licences =
                xml.select("project > licenses > license > name").eachText();
        String project = Stream.of(text(xml, "scm > url"), text(xml, "url"))
                .filter(url -> url.startsWith("http") && !url.contains("${"))
                .findFirst()
                .orElse("");
        if (licences.isEmpty() && !parentGroup.isEmpty()) {
            Pom parent = read(repository.resolve(Path.of(
                    parentGroup.replace('.', '/'), text(xml, "parent > artifactId"), text(xml, "parent > version"))));
            licences = parent.licences();
            project = project.isEmpty() ? parent.project() : project;
        }
        return new Pom(repository.relativize(folder), licences, project);
    }

    private static String text(Document xml, String path) {
        return xml.select("project > " + path).text();
    }

    /** The folder on Maven Central that has this version's source jar. */
    String source() {
        return "https://repo.maven.apache.org/maven2/" + folder + "/";
    }
}
