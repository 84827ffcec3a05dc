package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.steelworks.ops.admin.join.Secrets;

/**
 * The token files in a node's folder. {@code tokens.json} has each token's hash, role and expiry. {@code token} has the
 * admin token that was created at the first start. Both have mode 0600 and are written atomically.
 */
record TokenFile(Path dir) {
    private static final ObjectMapper JSON = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .build();

    /**
     * The content of {@code tokens.json}.
     *
     * @param pageKey the HMAC key that derives dashboard cookies from token hashes
     * @param revoked the hashes of all revoked tokens, in case the database loses them. None if absent
     */
    record Stored(String pageKey, List<TokenEntry> tokens, SortedSet<String> revoked) {
        Stored {
            revoked = revoked == null ? new TreeSet<>() : revoked;
        }

        Stored withTokens(List<TokenEntry> next) {
            return new Stored(pageKey, List.copyOf(next), revoked);
        }
    }

    /** Returns the stored content, or null at the first start. */
    Stored read() throws IOException {
        Path hashes = hashes();
        return Files.exists(hashes) ? JSON.readValue(hashes.toFile(), Stored.class) : null;
    }

    void write(Stored stored) throws IOException {
        Secrets.replace(hashes(), JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(stored));
    }

    void writeAdmin(String token) throws IOException {
        Secrets.replace(admin(), (token + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private Path hashes() {
        return dir.resolve("tokens.json");
    }

    /** The file with the administrator's token. */
    Path admin() {
        return dir.resolve("token");
    }
}
