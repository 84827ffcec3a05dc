package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.json.Mappers;

/**
 * Checks that records stored as JSON keep their field names. Each line of {@code stored-fields.txt} has a class and the
 * fields or enum constants that commit c1eb0f9b stored for it.
 */
class StoredFieldsTest {
    @Test
    void shouldKeepEveryFieldThatAReleaseStored() throws Exception {
        List<String> lines =
                Files.readAllLines(Path.of("src/test/resources/org/steelworks/ops/architecture/stored-fields.txt"));

        assertThat(lines).isNotEmpty();
        for (String line : lines) {
            List<String> words = List.of(line.split(" "));
            assertThat(words.subList(1, words.size()))
                    .as(line)
                    .isSubsetOf(names(Class.forName("org.steelworks." + words.get(0))));
        }
    }

    private static List<String> names(Class<?> type) {
        if (type.isEnum()) {
            return Stream.of(type.getFields()).map(Field::getName).toList();
        }
        return Mappers.JSON
                .getSerializationConfig()
                .introspect(Mappers.JSON.constructType(type))
                .findProperties()
                .stream()
                .map(BeanPropertyDefinition::getName)
                .toList();
    }
}
