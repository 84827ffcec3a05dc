package org.steelworks.ops.platform.machine;

import java.nio.file.Path;

/** Locates the current user's configuration, which includes an API token. */
public final class UserConfig {
    private UserConfig() {}

    /** Returns {@code ~/.config/steel}. Honours {@code XDG_CONFIG_HOME} and {@code HOME}. */
    public static Path folder() {
        String config = System.getenv("XDG_CONFIG_HOME");
        String home = System.getenv("HOME");
        Path folder = config != null && Path.of(config).isAbsolute()
                ? Path.of(config)
                : Path.of(home == null || home.isEmpty() ? System.getProperty("user.home") : home, ".config");
        return folder.resolve("steel");
    }
}
