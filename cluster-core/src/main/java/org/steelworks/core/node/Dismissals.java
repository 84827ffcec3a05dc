package org.steelworks.core.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * Says which certificates of ephemeral machines are void. Each has a number, and the numbers increase. The list names
 * the valid ones, so its size does not depend on how many machines were dismissed.
 *
 * @param latest the highest number issued so far. A higher one is newer than this list, and is accepted.
 * @param valid the numbers of the machines that are enrolled
 */
public record Dismissals(long latest, Set<Long> valid) {
    /** The file next to a node's key store. It has {@code latest} and then the valid numbers, one per line. */
    public static final String FILE = "ephemeral.txt";

    public static final Dismissals NONE = new Dismissals(0, Set.of());

    public Dismissals {
        valid = Set.copyOf(valid);
    }

    /** Returns {@link #NONE} if the file is empty or does not exist. */
    public static Dismissals read(Path file) throws IOException {
        try {
            List<Long> numbers =
                    Files.readAllLines(file).stream().map(Long::valueOf).toList();
            return numbers.isEmpty()
                    ? NONE
                    : new Dismissals(numbers.get(0), Set.copyOf(numbers.subList(1, numbers.size())));
        } catch (NoSuchFileException e) {
            return NONE;
        } catch (NumberFormatException e) {
            throw new IOException(file + " is damaged: delete it, and the node fetches the list again", e);
        }
    }

    /** The content of the file. */
    public String text() {
        StringBuilder text = new StringBuilder(latest == 0 ? "" : latest + "\n");
        valid.stream().sorted().forEach(number -> text.append(number).append('\n'));
        return text.toString();
    }

    /** Returns the reason for rejecting a certificate, or an empty string if its machine is not dismissed. */
    public String rejectionReason(MachineCertificate certificate) {
        long number = certificate.ephemeralNumber();
        return !certificate.ephemeral() || number > latest || valid.contains(number) ? "" : reason(certificate.name());
    }

    /** Explains the refusal of a dismissed machine's certificate. */
    public static String reason(String name) {
        return "the ephemeral machine " + name + " was dismissed, because it stayed away";
    }
}
