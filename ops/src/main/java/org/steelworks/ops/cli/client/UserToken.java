package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.UUID;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.admin.join.Secrets;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.FailureMessage;
import org.steelworks.ops.node.http.TokenText;
import org.steelworks.ops.platform.machine.UserConfig;

/** The token in the user's config folder, {@code ~/.config/steel/token} (mode 0600). */
public final class UserToken {
    private static final String VARIABLE = "STEEL_TOKEN";
    private static final int MAX_SAVE_ATTEMPTS = 10;

    /** A token and the file or variable that it came from. */
    record ResolvedToken(String token, String origin) {}

    private UserToken() {}

    /** Returns the current user's token file. */
    static Path file() {
        return UserConfig.folder().resolve("token");
    }

    /** Reads the token from the given file, else from {@code STEEL_TOKEN}, else from the user's token file. */
    public static ResolvedToken find(Path tokenFile) throws IOException {
        String environment = System.getenv(VARIABLE);
        if (tokenFile == null && environment != null && !environment.isBlank()) {
            return new ResolvedToken(validate(environment, VARIABLE), VARIABLE);
        }
        Path file = tokenFile == null ? file() : tokenFile;
        if (tokenFile == null && !Files.exists(file)) {
            throw new CommandFailure(
                    CommandFailure.UNAUTHORISED,
                    "there is no token: set " + VARIABLE + ", or give --token-file FILE (steel up prints the file's"
                            + " name and copies it to " + file + ")");
        }
        return new ResolvedToken(validate(TokenText.read(file), file.toString()), file.toString());
    }

    private static String validate(String text, String origin) {
        String token = text.strip();
        if (!token.matches("[!-~]{1,4096}")) {
            throw new CommandFailure(
                    CommandFailure.UNAUTHORISED,
                    "the token of " + origin + " is empty or has invalid characters: use the cluster's token");
        }
        return token;
    }

    /**
     * Saves a token as the user's default. A different existing token moves to {@code token.before}.
     *
     * @return a notice for the user, or null
     */
    public static String save(Path source) throws IOException {
        String token = Files.readString(source);
        try {
            return save(token, file());
        } catch (IOException e) {
            return "warning: the token was not copied to " + file() + " ("
                    + FailureMessage.of(e).text() + "). Give commands --token-file " + source;
        }
    }

    /** Nodes that start at the same time may share a home folder, and move each other's files. The loser tries again. */
    static String save(String token, Path file) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return replace(token, file);
            } catch (NoSuchFileException e) {
                if (attempt == MAX_SAVE_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static String replace(String token, Path file) throws IOException {
        if (Files.exists(file) && Files.readString(file).equals(token)) {
            return null;
        }
        Files.createDirectories(file.getParent());
        String notice = null;
        if (Files.exists(file)) {
            Path backup = file.resolveSibling("token.before");
            Disk.rename(file, backup);
            notice = file + " held the token of another cluster, which is now in " + backup;
        }
        Path staged = file.resolveSibling("token." + UUID.randomUUID());
        Secrets.replace(staged, token.getBytes(StandardCharsets.UTF_8));
        Disk.rename(staged, file);
        return notice;
    }
}
