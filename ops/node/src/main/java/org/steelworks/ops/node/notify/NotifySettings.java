package org.steelworks.ops.node.notify;

import com.typesafe.config.Config;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.remote.webhook.Webhook;

/** Reads {@code steel.notify}. The URLs have their own file, because errors in a settings file quote its text. */
public final class NotifySettings {
    private static final String FILE = "steel.notify.webhooks-file";
    private static final int MAX_FILE_BYTES = 64 << 10;

    private NotifySettings() {}

    /** @throws IllegalArgumentException naming the file and line, but no URL */
    public static List<Webhook> webhooks(Config config) {
        String file = config.getString(FILE);
        if (file.isEmpty()) {
            return List.of();
        }
        if (!file.startsWith("/")) {
            throw new IllegalArgumentException(
                    FILE + " is not an absolute path: write the URLs into a file, one per line, and give its path");
        }
        List<String> lines = read(Path.of(file)).lines().map(String::strip).toList();
        List<Webhook> webhooks = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).isEmpty() && !lines.get(i).startsWith("#")) {
                webhooks.add(Webhook.parse(lines.get(i), file + " line " + (i + 1)));
            }
        }
        return webhooks;
    }

    private static String read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new IllegalArgumentException(
                        FILE + " names " + file + ", which is larger than 64 KiB: give a file with one URL per line");
            }
            return new String(bytes, StandardCharsets.UTF_8).replace("\uFEFF", "");
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    FILE + " names " + file + ", which cannot be read: check the path and its permissions", e);
        }
    }
}
