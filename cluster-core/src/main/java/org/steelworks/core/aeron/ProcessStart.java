package org.steelworks.core.aeron;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Reads a process's start time, in clock ticks since boot. With the pid, it identifies a process despite pid reuse and
 * clock changes.
 */
final class ProcessStart {
    /** The index of field 22 of {@code /proc/PID/stat} among the fields after the command name. See proc(5). */
    private static final int START_TIME_FIELD = 22 - 3;

    private ProcessStart() {}

    /** Empty if there is no such process. */
    static OptionalLong of(long pid) throws IOException {
        String stat;
        try {
            stat = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            return OptionalLong.empty();
        }
        // The command name may contain spaces and parentheses.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return OptionalLong.of(Long.parseLong(fields[START_TIME_FIELD]));
    }
}
