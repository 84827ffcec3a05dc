package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaType;
import org.apache.pekko.japi.function.Function;
import org.steelworks.ops.testkit.OpenApiContract;

/** Collects the differences between a server's API responses and {@code openapi.json}. Dashboard pages are not checked. */
final class OpenApiResponseChecker {
    private static final OpenApiContract CLUSTER = new OpenApiContract("/org/steelworks/ops/node/http/openapi.json");

    private final Set<String> violations = ConcurrentHashMap.newKeySet();

    Function<HttpRequest, CompletionStage<HttpResponse>> wrap(
            Function<HttpRequest, CompletionStage<HttpResponse>> handler) {
        return request -> handler.apply(request).thenApply(response -> {
            check(request, response);
            return response;
        });
    }

    private void check(HttpRequest request, HttpResponse response) {
        String path = request.getUri().path();
        if (path.equals("/") || path.startsWith("/ui")) {
            return;
        }
        MediaType type = response.entity().getContentType().mediaType();
        violations.addAll(CLUSTER.violations(
                request.method().value(),
                path,
                response.status().intValue(),
                type.mainType() + "/" + type.subType(),
                response.entity() instanceof HttpEntity.Strict strictEntity
                        ? strictEntity.getData().utf8String()
                        : null));
    }

    void assertDocumented() {
        assertThat(violations).as("responses that differ from openapi.json").isEmpty();
    }
}
