package org.steelworks.eval.sandbox;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Suggests a fix if the sandbox cannot start, usually because unprivileged users may not create namespaces. */
final class SandboxAdvice {
    private static final String CONTAINER_ADVICE =
            "in a container, start it with  docker run --security-opt seccomp=unconfined --security-opt apparmor=unconfined";

    private record Setting(String name, int blockingValue, int allowingValue) {}

    private static final List<Setting> SETTINGS = List.of(
            new Setting("kernel.unprivileged_userns_clone", 0, 1),
            new Setting("kernel.apparmor_restrict_unprivileged_userns", 1, 0),
            new Setting("user.max_user_namespaces", 0, 10_000));

    private SandboxAdvice() {}

    /** Returns advice for bubblewrap's error output. */
    static String forFailure(String failure) {
        // --size, the newest option that the sandbox uses, was added in 0.7.0
        return failure.contains("Unknown option")
                ? "bubblewrap 0.7.0 or newer is needed: check  bwrap --version  and put a newer one on the PATH"
                : forKernelSettings();
    }

    private static String forKernelSettings() {
        return forKernelSettings(Path.of("/proc/sys"));
    }

    /** @param sysctlFolder the sysctl folder, normally {@code /proc/sys} */
    static String forKernelSettings(Path sysctlFolder) {
        return SETTINGS.stream()
                .filter(setting -> value(sysctlFolder.resolve(setting.name.replace('.', '/')))
                        .equals(Integer.toString(setting.blockingValue)))
                .findFirst()
                .map(setting -> "user namespaces are not allowed on this machine. Run as root:  sysctl -w "
                        + setting.name + "=" + setting.allowingValue)
                .orElse(CONTAINER_ADVICE);
    }

    private static String value(Path setting) {
        try {
            return Files.readString(setting).strip();
        } catch (IOException e) {
            // this kernel has no such setting
            return "";
        }
    }
}
