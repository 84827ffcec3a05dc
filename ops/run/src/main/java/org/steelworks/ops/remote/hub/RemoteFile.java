package org.steelworks.ops.remote.hub;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Optional;

/**
 * A file of a commit or of a package index.
 *
 * @param checksum also the name of its blob in the cache: the SHA-256 of a large file, or the Git object id of a small one
 */
record RemoteFile(String name, long size, String checksum) {
    /** Returns empty if the server's size or checksum is malformed. */
    static Optional<RemoteFile> of(String name, String size, String checksum) {
        String bare = checksum.replaceFirst("^W/", "").replace("\"", "");
        return size.matches("[0-9]{1,16}") && bare.matches("[0-9a-f]{40}|[0-9a-f]{64}")
                ? Optional.of(new RemoteFile(name, Long.parseLong(size), bare))
                : Optional.empty();
    }

    /** Whether the path is a regular file of the expected size. */
    boolean existsWithSize(Path path) {
        return Files.isRegularFile(path) && path.toFile().length() == size;
    }

    /** A digest that gives the checksum once it has been fed the file's bytes. */
    MessageDigest digest() {
        try {
            if (checksum.length() == 64) {
                return MessageDigest.getInstance("SHA-256");
            }
            MessageDigest git = MessageDigest.getInstance("SHA-1");
            git.update(("blob " + size + "\0").getBytes(StandardCharsets.US_ASCII));
            return git;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("This Java runtime lacks a standard digest", e);
        }
    }
}
