package org.steelworks.ops.examples;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes the rooms task: a model must follow a directory's redirects with a tool until it gets a room number. Each row
 * holds its whole directory, so the server draws no random numbers.
 */
public final class RoomsTask {
    private static final List<String> NAMES =
            List.of("Ada", "Ben", "Cleo", "Dan", "Eva", "Finn", "Gus", "Hana", "Ivan", "Jo", "Kim", "Leo");

    private static final List<String> RESOURCES = List.of("rooms.yaml", "server.py", "reward.py", "solve.py");
    private static final String TRAIN = "train.jsonl";
    private static final String HELD_OUT = "held-out.jsonl";
    private static final int TRAINING_ROWS = 120;

    /** The number of held-out rows with each of 0, 1 and 2 redirects. */
    private static final int HELD_OUT_ROWS = 12;

    private static final long SEED = 1;

    private RoomsTask() {}

    /**
     * Writes the rows, the recipe and the programs, and returns the files.
     *
     * @throws FileAlreadyExistsException if one of them exists
     */
    public static List<Path> write(Path dir) throws IOException {
        List<Path> files = Stream.concat(Stream.of(TRAIN, HELD_OUT), RESOURCES.stream())
                .map(dir::resolve)
                .toList();
        ExampleFolder.requireNew(files);
        Files.createDirectories(dir);
        Random random = new Random(SEED);
        Files.writeString(dir.resolve(TRAIN), rows(TRAINING_ROWS, row -> row % 3 == 2 ? 2 : 1, random));
        Files.writeString(dir.resolve(HELD_OUT), rows(3 * HELD_OUT_ROWS, row -> row / HELD_OUT_ROWS, random));
        for (String name : RESOURCES) {
            Files.writeString(dir.resolve(name), ExampleFolder.readResource("rooms/" + name));
        }
        return files;
    }

    private static String rows(int count, IntUnaryOperator redirectsOfRow, Random random) {
        StringBuilder lines = new StringBuilder();
        for (int row = 0; row < count; row++) {
            lines.append(row(redirectsOfRow.applyAsInt(row), random)).append('\n');
        }
        return lines.toString();
    }

    /** All rooms of a directory differ, so looking up another name never gives the answer. */
    private static ObjectNode row(int redirects, Random random) {
        List<String> people = new ArrayList<>(NAMES);
        Collections.shuffle(people, random);
        List<Integer> rooms = new ArrayList<>(IntStream.range(10, 99).boxed().toList());
        Collections.shuffle(rooms, random);
        ObjectNode row = JSON.createObjectNode().put("redirects", redirects).put("answer", rooms.get(redirects));
        ObjectNode directory =
                row.putObject("reset").put("person", people.get(0)).putObject("directory");
        for (int i = 0; i < people.size(); i++) {
            if (i < redirects) {
                directory.put(people.get(i), people.get(i + 1));
            } else {
                directory.put(people.get(i), rooms.get(i));
            }
        }
        return row;
    }
}
