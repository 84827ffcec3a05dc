package org.steelworks.gpu.bridge;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** The C++ source of the bridge, which is a resource. */
public final class BridgeSource {
    private BridgeSource() {}

    public static String text() {
        try (InputStream in = Objects.requireNonNull(BridgeSource.class.getResourceAsStream("/bridge/bridge.cpp"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
