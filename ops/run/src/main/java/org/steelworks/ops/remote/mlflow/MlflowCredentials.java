package org.steelworks.ops.remote.mlflow;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds credentials as MLflow's own client does: a user and password if there are any, otherwise a token. */
public final class MlflowCredentials {
    private final String user;
    private final String password;
    private final String token;

    MlflowCredentials(Map<String, String> environment) throws IOException {
        Path file = file(environment);
        String stored = Files.isRegularFile(file) ? Files.readString(file) : "";
        this.user = value("MLFLOW_TRACKING_USERNAME", environment, stored);
        this.password = value("MLFLOW_TRACKING_PASSWORD", environment, stored);
        this.token = environment.getOrDefault("MLFLOW_TRACKING_TOKEN", "").strip();
        if (!token.matches("\\p{Graph}*")) {
            throw new IOException("MLFLOW_TRACKING_TOKEN contains spaces or characters outside ASCII: copy it again");
        }
    }

    /** The INI file that may hold the user and password. */
    public static Path file(Map<String, String> environment) {
        return Path.of(environment.getOrDefault("HOME", System.getProperty("user.home")), ".mlflow", "credentials")
                .toAbsolutePath();
    }

    private static String value(String name, Map<String, String> environment, String stored) {
        String value = environment.getOrDefault(name, "");
        Matcher line = Pattern.compile("(?im)^\\h*" + name + "\\h*[=:](.*)$").matcher(stored);
        return value.isEmpty() && line.find() ? line.group(1).strip().replace("%%", "%") : value;
    }

    /** The value of the {@code Authorization} header, or null. */
    String authorization() {
        if (!user.isEmpty() && !password.isEmpty()) {
            return "Basic " + encodedLogin();
        }
        return token.isEmpty() ? null : "Bearer " + token;
    }

    private String encodedLogin() {
        return Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    /** Whether a server's message repeats a secret. */
    boolean appearIn(String text) {
        return Stream.of(encodedLogin(), password, token)
                .anyMatch(secret -> !secret.isEmpty() && text.contains(secret));
    }
}
