package org.steelworks.core.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.TreeMap;

/**
 * The certificate revocation list, as a map from machine name to revocation time. An entry revokes all certificates
 * issued to that name up to that time, so no serial numbers are needed. Certificates issued later are valid.
 */
public record Revocations(Map<String, Instant> times) {
    /** The file next to a node's key store, with one name and time per line. */
    public static final String FILE = "revoked.txt";

    public static final Revocations NONE = new Revocations(Map.of());

    public Revocations {
        times = Map.copyOf(times);
    }

    /** Reads a revocation list. Returns an empty list if the file does not exist. */
    public static Revocations read(Path file) throws IOException {
        Map<String, Instant> times = new TreeMap<>();
        try {
            for (String line : Files.readAllLines(file)) {
                int space = line.indexOf(' ');
                times.put(line.substring(0, Math.max(0, space)), Instant.parse(line.substring(space + 1)));
            }
        } catch (NoSuchFileException e) {
            return NONE;
        } catch (DateTimeParseException e) {
            throw new IOException(file + " is damaged: delete it, and the node fetches the list again", e);
        }
        return new Revocations(times);
    }

    /** The content of the file. */
    public String text() {
        StringBuilder text = new StringBuilder();
        new TreeMap<>(times).forEach((name, time) -> text.append(name + " " + time + "\n"));
        return text.toString();
    }

    /** Merges two lists, keeping the later time for each name. */
    public Revocations merge(Revocations other) {
        Map<String, Instant> merged = new TreeMap<>(times);
        other.times.forEach(
                (name, time) -> merged.merge(name, time, (first, second) -> first.isAfter(second) ? first : second));
        return new Revocations(merged);
    }

    /** Returns the reason for rejecting a certificate, or an empty string if it is not revoked. */
    public String rejectionReason(MachineCertificate certificate) {
        Instant time = times.get(certificate.name());
        return time == null || certificate.issued().isAfter(time)
                ? ""
                : "the certificate of " + certificate.name() + " was revoked at " + time
                        + ": the machine needs a new join file or a new invitation";
    }
}
