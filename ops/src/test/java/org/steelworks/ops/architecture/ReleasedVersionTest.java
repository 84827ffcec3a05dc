package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.steelworks.core.protocol.WireProtocol;

/**
 * Checks that one version names one wire protocol and one set of stored formats. The golden file describes the latest
 * release. The test does not see a change in a hand-written format that leaves its records and its number alone.
 */
class ReleasedVersionTest {
    private static final Path GOLDEN_FILE = WireShapesTest.GOLDEN_FILE.resolveSibling("released-formats.txt");

    /** The stored types that {@code stored-fields.txt} lacks. */
    private static final List<String> STORED_TYPES = List.of(
            "checkpoint.format.Manifest",
            "core.device.DeviceEvent",
            "core.job.JobEvent",
            "core.run.RunEvent",
            "core.run.machine.AuditRecord",
            "data.growth.DataRecord",
            "data.shard.ShardIndex",
            "ops.transfer.mirror.MirrorIndex");

    private static final List<String> FORMAT_NUMBERS = List.of(
            "checkpoint.format.Manifest#FORMAT",
            "data.clean.flow.PreparePlan#OUTPUT_VERSION",
            "data.pack.PackRun#RULES_VERSION",
            "data.shard.ShardIndex#VERSION",
            "data.shard.format.ShardHeader#VERSION",
            "ops.admin.join.Invitation#FORMAT",
            "ops.admin.join.JoinBundle#FORMAT",
            "ops.run.folder.DataRecordText#VERSION",
            "ops.run.files.ShardChecks#VERSION",
            "ops.transfer.mirror.MirrorIndex#FORMAT");

    @Test
    void shouldChangeTheVersionWithTheProtocolOrAStoredFormat() throws Exception {
        List<String> current = describeThisBuild();
        if (Boolean.getBoolean("steel.release.write")) {
            Files.write(GOLDEN_FILE, current);
        }

        requireOwnVersion(current, Files.readAllLines(GOLDEN_FILE));
    }

    @Test
    void shouldAcceptAChangedFormatOnlyUnderAnotherVersion() {
        List<String> released = List.of("version 1.0.0", "protocol 1.1");

        assertThatThrownBy(() -> requireOwnVersion(List.of("version 1.0.0", "protocol 2.1"), released))
                .hasMessageContaining("Raise the version");
        requireOwnVersion(List.of("version 1.1.0-SNAPSHOT", "protocol 2.1"), released);
    }

    @Test
    void shouldGiveTheChartTheSameVersion() throws IOException {
        assertThat(Files.readAllLines(Path.of("kit/chart/Chart.yaml")))
                .contains("version: " + version(), "appVersion: " + version());
    }

    private static void requireOwnVersion(List<String> current, List<String> released) {
        if (current.get(0).equals(released.get(0))) {
            assertThat(current)
                    .as("The wire protocol or a stored format differs from the released " + released.get(0)
                            + ". Raise the version in every pom.xml and in the chart. If that version has no tag yet,"
                            + " run this test once with -Dsteel.release.write=true instead")
                    .containsExactlyElementsOf(released);
        }
    }

    private static String version() throws IOException {
        return Pattern.compile("(?m)^  <version>(.*)</version>")
                .matcher(Files.readString(Path.of("../pom.xml")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static List<String> describeThisBuild() throws Exception {
        // WireShapesTest keeps that file equal to the code.
        byte[] shapes = MessageDigest.getInstance("SHA-256")
                .digest(String.join("\n", Files.readAllLines(WireShapesTest.GOLDEN_FILE))
                        .getBytes(StandardCharsets.UTF_8));
        List<String> lines = new ArrayList<>(List.of(
                "version " + version(),
                "protocol " + WireProtocol.version(),
                "wire-shapes.txt " + HexFormat.of().formatHex(shapes)));
        for (String name : FORMAT_NUMBERS) {
            Field number = type(name).getDeclaredField(name.substring(name.indexOf('#') + 1));
            number.setAccessible(true);
            lines.add(name + " " + number.get(null));
        }
        List<String> names = new ArrayList<>(STORED_TYPES);
        names.addAll(Files.readAllLines(GOLDEN_FILE.resolveSibling("stored-fields.txt")));
        List<Class<?>> stored = new ArrayList<>();
        for (String name : names) {
            stored.add(type(name));
        }
        WireShapesTest.reachableFrom(stored).forEach(type -> lines.add(WireShapesTest.schemaOf(type)));
        return lines;
    }

    /** Loads the class whose name begins a line. */
    private static Class<?> type(String line) throws ClassNotFoundException {
        return Class.forName("org.steelworks." + line.replaceFirst("[# ].*", ""));
    }
}
