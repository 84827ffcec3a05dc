package org.steelworks.ops.serve;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.steelworks.ops.platform.http.Responses;

/** Serves the chat page's static files, with a content security policy that blocks other origins. */
final class PageFiles {
    private static final String POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
                    + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    private static final Map<String, ContentType> TYPES = Map.of(
            "html", ContentTypes.TEXT_HTML_UTF8,
            "css", MediaTypes.TEXT_CSS.toContentType(HttpCharsets.UTF_8),
            "js", MediaTypes.APPLICATION_JAVASCRIPT.toContentType(HttpCharsets.UTF_8),
            "json", ContentTypes.APPLICATION_JSON,
            "svg", MediaTypes.IMAGE_SVG_XML.toContentType());

    private PageFiles() {}

    /** Returns the static file for a URL path, if there is one. */
    static Optional<HttpResponse> at(String path) {
        String name = path.equals("/") ? "index.html" : path.substring(1);
        if (!name.matches("[a-z][a-z0-9-]*\\.[a-z]+")) {
            return Optional.empty();
        }
        ContentType type = TYPES.get(name.substring(name.indexOf('.') + 1));
        try (InputStream in = PageFiles.class.getResourceAsStream("page/" + name)) {
            return in == null || type == null
                    ? Optional.empty()
                    : Optional.of(Responses.bytes(200, type, in.readAllBytes())
                            .addHeader(RawHeader.create("Content-Security-Policy", POLICY)));
        } catch (IOException e) {
            throw new UncheckedIOException("resource serve/page/" + name + " cannot be read", e);
        }
    }
}
