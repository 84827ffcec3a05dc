package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.job.JobMessage;
import org.steelworks.core.kryo.KryoRegistry;
import org.steelworks.core.protocol.WireProtocol;
import org.steelworks.core.witness.WitnessProtocol;
import org.steelworks.ops.jobs.eval.EvalProtocol;
import org.steelworks.ops.node.process.WorkerControl;
import org.steelworks.ops.platform.health.StatusMessage;
import org.steelworks.ops.testkit.MavenModules;
import org.steelworks.ops.transfer.copy.CopyProtocol;
import org.steelworks.ops.transfer.standby.StandbyProtocol;

/**
 * Compares the schemas of all messages between nodes with a golden file, so that any change prompts a review of the
 * protocol version.
 */
class WireShapesTest {
    static final Path GOLDEN_FILE = Path.of("src/test/resources/org/steelworks/ops/architecture/wire-shapes.txt");
    private static final Path FRAME_SCHEMA_FILE = Path.of("../cluster-core/src/main/sbe/steel-frames.xml");
    private static final String PACKAGE_PREFIX = "org.steelworks.";
    private static final List<Class<?>> JACKSON_MESSAGES = List.of(
            JobMessage.class,
            StatusMessage.class,
            WorkerControl.Message.class,
            CopyProtocol.Message.class,
            StandbyProtocol.Message.class,
            WitnessProtocol.Message.class,
            EvalProtocol.Message.class);

    @Test
    void shouldMatchTheSchemasRecordedForTheProtocolVersion() throws IOException, ClassNotFoundException {
        List<String> actual = new ArrayList<>(List.of("protocol " + WireProtocol.version()));
        for (KryoRegistry.Entry entry : KryoRegistry.standard().entries()) {
            actual.add(entry.id() + " " + schemaOf(entry.type()));
        }
        jacksonTypes().forEach(type -> actual.add(schemaOf(type)));
        actual.addAll(frameSchemaLines());
        if (Boolean.getBoolean("steel.wire.write")) {
            Files.write(GOLDEN_FILE, actual);
        }

        assertThat(actual)
                .as(
                        "What nodes say to each other has changed. If a node of the last commit would misunderstand it, or cannot"
                                + " read what it needs, raise WireProtocol.MESSAGE_VERSION, or for frames the version in steel-frames.xml:"
                                + " such nodes then wait outside and say why. In any case run this test once with"
                                + " -Dsteel.wire.write=true, and commit " + GOLDEN_FILE)
                .isEqualTo(Files.readAllLines(GOLDEN_FILE));
    }

    /**
     * Returns the Jackson-serialized messages, which have no Kryo id, and the types that they contain, sorted by name.
     */
    private static List<Class<?>> jacksonTypes() throws IOException, ClassNotFoundException {
        List<Class<?>> messages = new ArrayList<>();
        for (String module : MavenModules.all()) {
            Path classes = Path.of("..", module, "target/classes");
            try (Stream<Path> files = Files.walk(classes.resolve("org/steelworks"))) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".class")).toList()) {
                    String name = classes.relativize(file)
                            .toString()
                            .replace(".class", "")
                            .replace('/', '.');
                    Class<?> type = Class.forName(name, false, WireShapesTest.class.getClassLoader());
                    if (JACKSON_MESSAGES.stream().anyMatch(marker -> marker.isAssignableFrom(type))) {
                        messages.add(type);
                    }
                }
            }
        }
        return reachableFrom(messages);
    }

    /** Returns our records and enums among these types and all that they contain, sorted by name. */
    static List<Class<?>> reachableFrom(Collection<Class<?>> roots) {
        Deque<Class<?>> pending = new ArrayDeque<>(roots);
        TreeSet<String> names = new TreeSet<>();
        List<Class<?>> found = new ArrayList<>();
        while (!pending.isEmpty()) {
            Class<?> type = pending.remove();
            if (type.getName().startsWith(PACKAGE_PREFIX) && names.add(type.getName())) {
                if (type.isRecord() || type.isEnum()) {
                    found.add(type);
                }
                if (type.isSealed()) {
                    pending.addAll(List.of(type.getPermittedSubclasses()));
                }
                if (type.isRecord()) {
                    for (RecordComponent component : type.getRecordComponents()) {
                        collectClasses(component.getGenericType(), pending);
                    }
                }
            }
        }
        found.sort((left, right) -> left.getName().compareTo(right.getName()));
        return found;
    }

    private static void collectClasses(Type type, Deque<Class<?>> into) {
        if (type instanceof Class<?> plain) {
            into.add(plain);
        } else if (type instanceof ParameterizedType generic) {
            for (Type argument : generic.getActualTypeArguments()) {
                collectClasses(argument, into);
            }
        }
    }

    static String schemaOf(Class<?> type) {
        String parts = type.isEnum()
                ? Arrays.stream(type.getEnumConstants())
                        .map(constant -> ((Enum<?>) constant).name())
                        .collect(Collectors.joining(", "))
                : Arrays.stream(type.getRecordComponents())
                        .map(component ->
                                component.getGenericType().getTypeName().replaceAll("[a-z]+\\.", "") + " "
                                        + component.getName())
                        .collect(Collectors.joining(", "));
        return type.getName().substring(PACKAGE_PREFIX.length()) + "(" + parts + ")";
    }

    private static List<String> frameSchemaLines() throws IOException {
        return Files.readString(FRAME_SCHEMA_FILE)
                .replaceAll("(?s)<!--.*?-->", "")
                .replaceAll("\\s+description=\"[^\"]*\"", "")
                .replaceAll("\\s+", " ")
                .replace("> <", ">\n<")
                .lines()
                .map(String::strip)
                .toList();
    }
}
