package org.steelworks.ops.node.http;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Sha256;

/** A token that an operator has chosen and put in a file, such as a mounted secret. */
public final class ProvidedToken {
    private static final int MIN_LENGTH = 32;
    private static final int MAX_LENGTH = 512;
    /** Fewer than one in ten million random tokens of 32 hexadecimal digits has fewer different characters. */
    private static final int MIN_DIFFERENT_CHARACTERS = 8;

    private static final String ADVICE = ": make one with openssl rand -hex 32";

    private final Role role;
    private final Path file;
    private final String token;

    private ProvidedToken(Role role, Path file, String token) {
        this.role = role;
        this.file = file;
        this.token = token;
    }

    /**
     * Reads the file, and never writes to it. White space around the token is ignored.
     *
     * @throws IllegalArgumentException if the token is malformed or weak. The message does not quote it.
     */
    public static ProvidedToken read(Role role, Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IllegalArgumentException("it is a folder: name the file that has the token");
        }
        String token = TokenText.read(file);
        String problem = problem(token);
        if (!problem.isEmpty()) {
            throw new IllegalArgumentException("the token " + problem + ADVICE);
        }
        return new ProvidedToken(role, file, token);
    }

    private static String problem(String token) {
        if (!token.matches("[A-Za-z0-9._~+/=-]*")) {
            return "may have only letters, digits and . _ ~ + / = -, on one line";
        }
        if (token.length() > MAX_LENGTH) {
            return "has more than " + MAX_LENGTH + " characters";
        }
        if (token.length() < MIN_LENGTH) {
            return "has " + token.length() + " characters, and needs at least " + MIN_LENGTH;
        }
        boolean repeats = IntStream.rangeClosed(1, token.length() / 2)
                .anyMatch(period -> token.startsWith(token.substring(period)));
        return repeats || token.chars().distinct().count() < MIN_DIFFERENT_CHARACTERS
                ? "is easy to guess, because it repeats a few characters"
                : "";
    }

    /** The option of {@code steel node} that provides a token with this role. It is recorded as the token's creator. */
    public static String option(Role role) {
        return "--" + role.key() + "-token-file";
    }

    public boolean hasSameSecretAs(ProvidedToken other) {
        return token.equals(other.token);
    }

    Role role() {
        return role;
    }

    Path file() {
        return file;
    }

    String token() {
        return token;
    }

    TokenEntry entry(long nowMs) {
        return new TokenEntry(role.key(), role, Sha256.of(token), Long.MAX_VALUE, nowMs, option(role), 0, 0, 0, 0);
    }

    /**
     * Adds the token to the database, and revokes those that the same option provided before. A revoked token stays
     * revoked, and the earlier one then stays valid.
     *
     * @return why the token was not added, or an empty string
     */
    String storeIn(TokenDatabase database, long nowMs) throws SQLException {
        TokenEntry entry = entry(nowMs);
        TokenDatabase.Contents contents = database.read();
        TokenEntry existing = contents.valid().get(entry.sha256());
        if (contents.revoked().contains(entry.sha256())) {
            return "it was revoked or replaced";
        }
        if (existing == null) {
            database.add(entry);
        } else if (existing.role() != role) {
            return "it already has the role " + existing.role().key();
        }
        for (TokenEntry earlier : contents.valid().values()) {
            if (option(role).equals(earlier.madeBy()) && !earlier.equals(existing)) {
                database.revoke(earlier.sha256(), nowMs);
            }
        }
        return "";
    }
}
