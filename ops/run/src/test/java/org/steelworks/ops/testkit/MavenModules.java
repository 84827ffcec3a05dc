package org.steelworks.ops.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;

/** The modules of the root POM. */
public final class MavenModules {
    private MavenModules() {}

    /** Returns their folders, relative to the root of the checkout. */
    public static List<String> all() throws IOException {
        return Pattern.compile("<module>(.*)</module>")
                .matcher(Files.readString(TinyModel.home().resolve("pom.xml")))
                .results()
                .map(module -> module.group(1))
                .toList();
    }
}
