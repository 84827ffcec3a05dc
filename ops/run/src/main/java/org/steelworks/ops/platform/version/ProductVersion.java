package org.steelworks.ops.platform.version;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/**
 * The versions of Steelworks and its main libraries.
 *
 * @param product the release version
 * @param build the {@link CodeDigest}, which is equal on machines that run the same code
 */
public record ProductVersion(String product, String build, String libtorch, String djl) {
    private static final String RESOURCE = "/steel-version.properties";

    public static ProductVersion read() {
        try (InputStream in = ProductVersion.class.getResourceAsStream(RESOURCE)) {
            if (in == null) {
                throw new IOException("resource " + RESOURCE + " is missing from this build: rebuild Steelworks");
            }
            Properties properties = new Properties();
            properties.load(in);
            return new ProductVersion(
                    properties.getProperty("version"),
                    CodeDigest.ofThisProgram(),
                    properties.getProperty("pytorch"),
                    properties.getProperty("djl"));
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
