package org.steelworks.ops.platform.http;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Builds HTTP responses with the standard headers. */
public final class Responses {
    private Responses() {}

    public static HttpResponse json(int status, JsonNode body) {
        return bytes(status, ContentTypes.APPLICATION_JSON, body.toString().getBytes(StandardCharsets.UTF_8));
    }

    public static HttpResponse text(int status, String body) {
        return bytes(status, ContentTypes.TEXT_PLAIN_UTF8, body.getBytes(StandardCharsets.UTF_8));
    }

    /** Builds a response that browsers must not cache. */
    public static HttpResponse bytes(int status, ContentType type, byte[] body) {
        return HttpResponse.create()
                .withStatus(status)
                .withEntity(HttpEntities.create(type, body))
                .addHeader(RawHeader.create("Cache-Control", "no-store"));
    }
}
