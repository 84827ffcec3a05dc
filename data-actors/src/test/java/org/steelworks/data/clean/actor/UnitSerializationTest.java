package org.steelworks.data.clean.actor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.recipe.Decontamination;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.unit.OperatorTally;
import org.steelworks.data.read.unit.UnitTally;
import org.steelworks.text.encoding.Encoding;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnitSerializationTest {
    private ActorTestKit kit;

    @BeforeAll
    void start() {
        kit = ActorKits.create();
    }

    @AfterAll
    void stop() {
        kit.shutdownTestKit();
    }

    private List<WireMessage> messages() {
        List<WireMessage> messages = new ArrayList<>();
        for (RawFormat format : RawFormat.values()) {
            messages.add(workRequest(format, Container.LINES, ReadingRules.CORRECTED));
        }
        for (Container container : Container.values()) {
            messages.add(workRequest(RawFormat.JSONL, container, ReadingRules.COMPAT));
        }
        for (UnitReport.Why cause : UnitReport.Why.values()) {
            messages.add(new UnitReport.Returned("a-1", cause, "because"));
        }
        messages.add(new UnitReport.Read("a-1", 1L << 40));
        messages.add(new UnitReport.Done(
                "a-1",
                new UnitTally(
                        1,
                        2,
                        3,
                        4,
                        5,
                        6,
                        Map.of("text is null", 7L),
                        Map.of("input", 8L),
                        List.of(new OperatorTally("x", 1, 2, 3, 4)))));
        messages.add(new UnitReport.Failed("a-1", "磁盘已满"));
        UnitHost.Do unit = workRequest(RawFormat.JSONL, Container.LINES, ReadingRules.CORRECTED);
        SearchTask task = new SearchTask(new SearchStage(0, 1, SearchStage.Step.SORT, 17), 3);
        messages.add(
                new UnitHost.Do(new UnitOrder("a-2", "a", "/out", unit.order().rules(), null, task), unit.replyTo()));
        return messages;
    }

    private UnitHost.Do workRequest(RawFormat format, Container container, ReadingRules rules) {
        return new UnitHost.Do(
                new UnitOrder(
                        "a-1",
                        "a",
                        "/out/.prepare-0",
                        new UnitOrder.Rules(
                                new RecipeText(
                                        "/r.yaml",
                                        "process:\n",
                                        List.of("text_length_filter"),
                                        new Decontamination(List.of("/mmlu"), List.of("whatisit")),
                                        true),
                                "0a",
                                "texts",
                                "text",
                                rules,
                                25,
                                64 << 20),
                        new UnitOrder.Piece(
                                3,
                                5,
                                8,
                                "a/b.jsonl",
                                "/in/a/b.jsonl",
                                9,
                                1_700_000_000_123L,
                                format,
                                container,
                                Encoding.GB18030),
                        null),
                kit.createTestProbe(UnitReport.class).getRef());
    }

    @Test
    void shouldRoundTripMessages() {
        messages().forEach(message -> kit.serializationTestKit().verifySerialization(message, true));
    }

    @Test
    void shouldHaveAnExampleOfEveryMessage() {
        List<Class<?>> wireMessageTypes = Stream.of(UnitHost.Command.class, UnitReport.class)
                .flatMap(type -> Stream.<Class<?>>of(type.getPermittedSubclasses()))
                .filter(WireMessage.class::isAssignableFrom)
                .<Class<?>>map(type -> type)
                .toList();
        assertThat(messages().stream().map(Object::getClass).distinct())
                .containsExactlyInAnyOrderElementsOf(wireMessageTypes);
    }
}
