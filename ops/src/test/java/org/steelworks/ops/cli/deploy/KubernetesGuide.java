package org.steelworks.ops.cli.deploy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.ops.cli.GuideFolder;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.kubernetes.ControlPlane;
import org.steelworks.ops.kubernetes.Programs;
import org.steelworks.ops.testkit.TinyModel;

/** A folder in which the commands of the Kubernetes guide run as they do in a checkout. */
record KubernetesGuide(Path dir, ControlPlane api) {
    private static final String PAGE = "kubernetes.md";

    static KubernetesGuide create(Path dir, ControlPlane api) throws IOException {
        Files.createDirectories(dir.resolve("ops"));
        String java = SteelProcess.builder(LabRun.SMALL_JVM_FLAGS, List.of()).command().stream()
                .map(Programs::quote)
                .collect(Collectors.joining(" "));
        Files.writeString(dir.resolve("steel"), "#!/bin/sh\nexec " + java + " \"$@\"\n");
        api.shell(
                        dir,
                        "chmod +x steel; cp -R "
                                + Programs.quote(TinyModel.home().resolve("ops/kit")) + " ops")
                .ok();
        return new KubernetesGuide(dir, api);
    }

    /** Returns the guide's first command that contains a text. */
    static String command(String text) throws IOException {
        return Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(TinyModel.home().resolve("docs/guides/" + PAGE)))
                .results()
                .flatMap(block -> block.group(1).replace("\\\n", "").lines())
                .filter(line -> line.contains(text))
                .findFirst()
                .orElseThrow(() -> new AssertionError(PAGE + " has no command with " + text));
    }

    /** Saves the guide's first YAML block that contains a text. */
    void saveValues(String file, String text) throws IOException {
        Files.writeString(dir.resolve(file), GuideFolder.yamlBlock(PAGE, text));
    }

    /** Runs a shell command that must succeed, and returns its output. */
    String run(String command) throws IOException {
        return api.shell(dir, command).ok();
    }
}
