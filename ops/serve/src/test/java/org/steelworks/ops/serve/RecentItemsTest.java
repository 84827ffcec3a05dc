package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.Test;

class RecentItemsTest {
    private final RecentItems items = new RecentItems(3_000);

    private static String caller(String authorization) {
        return RequestAuth.caller(HttpRequest.create().addHeader(RawHeader.create("Authorization", authorization)));
    }

    private void add(String id) {
        items.add(
                caller("Bearer a"),
                JsonNodeFactory.instance.objectNode().put("id", id).put("text", "x".repeat(1_000)));
    }

    @Test
    void shouldShowAnItemOnlyToTheKeyThatMadeIt() {
        add("msg_1");

        assertThat(items.find(caller("bearer a"), "msg_1")).isPresent();
        assertThat(items.find(caller("Bearer b"), "msg_1")).isEmpty();
    }

    @Test
    void shouldDropTheLeastRecentlyUsedItem() {
        add("msg_1");
        add("msg_2");
        assertThat(items.find(caller("Bearer a"), "msg_1")).isPresent();
        add("msg_3");

        assertThat(Stream.of("msg_1", "msg_2", "msg_3"))
                .filteredOn(id -> items.find(caller("Bearer a"), id).isPresent())
                .containsExactly("msg_1", "msg_3");
    }
}
