package org.steelworks.ops.cli.console;

import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Rotates a log to {@code FILE.1}, {@code FILE.1} to {@code FILE.2} and so on, and drops the oldest. Logback's own
 * policy is not used because it parses the file name as a pattern, in which percent signs and brackets are special.
 */
final class NumberedRollingPolicy extends RollingPolicyBase {
    private final Path file;
    private final int maxBackups;

    NumberedRollingPolicy(Path file, int maxBackups) {
        this.file = file;
        this.maxBackups = maxBackups;
    }

    private Path backupFile(int age) {
        return age == 0 ? file : file.resolveSibling(file.getFileName() + "." + age);
    }

    @Override
    public void rollover() throws RolloverFailure {
        try {
            for (int age = maxBackups - 1; age >= 0; age--) {
                if (Files.exists(backupFile(age))) {
                    Files.move(backupFile(age), backupFile(age + 1), StandardCopyOption.REPLACE_EXISTING);
                }
            }
        } catch (IOException e) {
            throw new RolloverFailure("log " + file + " cannot be moved aside", e);
        }
    }

    @Override
    public String getActiveFileName() {
        return file.toString();
    }
}
