package org.steelworks.ops.platform.version;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The versions of Steelworks and its main libraries.
 *
 * @param product the release version
 * @param build the {@link CodeDigest}, which is equal on machines that run the same code
 * @param commit the commit of the sources as the launcher reports it, or {@code unknown}
 */
public record ProductVersion(String product, String build, String commit, String libtorch, String djl) {
    private static final String RESOURCE = "/steel-version.properties";

    private static final AtomicReference<ProductVersion> CURRENT = new AtomicReference<>();

    /** The version of this process. Only the first call reads files. */
    public static ProductVersion read() {
        return CURRENT.updateAndGet(known -> known == null ? load() : known);
    }

    private static ProductVersion load() {
        try (InputStream in = ProductVersion.class.getResourceAsStream(RESOURCE)) {
            if (in == null) {
                throw new IOException("resource " + RESOURCE + " is missing from this build: rebuild Steelworks");
            }
            Properties properties = new Properties();
            properties.load(in);
            return new ProductVersion(
                    properties.getProperty("version"),
                    CodeDigest.ofThisProgram(),
                    System.getProperty("steel.commit", "unknown"),
                    properties.getProperty("pytorch"),
                    properties.getProperty("djl"));
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
