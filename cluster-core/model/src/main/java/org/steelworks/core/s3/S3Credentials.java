package org.steelworks.core.s3;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The variables and files that hold a process's S3 credentials, so that they can be hidden from jobs. */
public final class S3Credentials {
    private static final List<String> SECRET_VARIABLES = List.of(
            "AWS_ACCESS_KEY_ID",
            "AWS_SECRET_ACCESS_KEY",
            "AWS_SESSION_TOKEN",
            "AWS_SECURITY_TOKEN",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN",
            "AWS_CONTAINER_CREDENTIALS_FULL_URI",
            "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    private static final List<String> FILES = List.of(
            "AWS_SHARED_CREDENTIALS_FILE",
            "AWS_CONFIG_FILE",
            "AWS_WEB_IDENTITY_TOKEN_FILE",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");

    private S3Credentials() {}

    /** Removes the credentials from the environment of a process that is about to start. */
    public static void removeFrom(Map<String, String> environment) {
        SECRET_VARIABLES.forEach(environment::remove);
        FILES.forEach(environment::remove);
    }

    /** The files and folders that may hold credentials. */
    public static List<Path> files(Map<String, String> environment) {
        String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        return Stream.concat(Stream.of("~/.aws"), FILES.stream().map(name -> environment.getOrDefault(name, "")))
                .filter(file -> !file.isBlank())
                .map(file -> Path.of(file.startsWith("~/") ? home + file.substring(1) : file)
                        .toAbsolutePath()
                        .normalize())
                .toList();
    }
}
