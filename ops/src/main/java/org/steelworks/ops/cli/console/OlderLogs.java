package org.steelworks.ops.cli.console;

import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * A full log becomes {@code FILE.1}, that one {@code FILE.2}; the oldest goes. Logback's own policy reads the file's name as a pattern, where
 * a percent sign or a bracket means something.
 */
final class OlderLogs extends RollingPolicyBase {
    private final Path file;
    private final int kept;

    OlderLogs(Path file, int kept) {
        this.file = file;
        this.kept = kept;
    }

    private Path older(int age) {
        return age == 0 ? file : file.resolveSibling(file.getFileName() + "." + age);
    }

    @Override
    public void rollover() throws RolloverFailure {
        try {
            for (int age = kept - 1; age >= 0; age--) {
                if (Files.exists(older(age))) {
                    Files.move(older(age), older(age + 1), StandardCopyOption.REPLACE_EXISTING);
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
