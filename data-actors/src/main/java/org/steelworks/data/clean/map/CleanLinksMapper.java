package org.steelworks.data.clean.map;

import java.util.function.UnaryOperator;
import org.steelworks.data.clean.Mapper;
import org.steelworks.text.LinkScanner;
import org.steelworks.text.UrlReplacer;

/**
 * Replaces web links. The default pattern is broad: it also matches {@code key:value} in code, and Chinese text that
 * follows a link. Careful mode matches neither ({@link UrlReplacer}).
 */
public final class CleanLinksMapper implements Mapper {
    public static final String NAME = "clean_links_mapper";

    private final UnaryOperator<String> links;

    /**
     * @param replacement the literal text that replaces a link
     * @param careful whether to replace only web addresses
     */
    public CleanLinksMapper(String replacement, boolean careful) {
        links = careful ? new UrlReplacer(replacement)::replace : new LinkScanner(replacement)::replace;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return links.apply(text);
    }
}
