package org.steelworks.data.clean.map;

import java.util.function.UnaryOperator;
import org.steelworks.data.clean.Mapper;
import org.steelworks.text.LinkScanner;
import org.steelworks.text.WebAddresses;

/**
 * Replaces web links; what counts as one is generous: {@code key:value} in code is a link too, and Chinese text behind a link
 * belongs to it. When careful, neither is so ({@link WebAddresses}).
 */
public final class CleanLinksMapper implements Mapper {
    public static final String NAME = "clean_links_mapper";

    private final UnaryOperator<String> links;

    /**
     * @param replacement put literally in the place of a link
     * @param careful whether only addresses of the web are links
     */
    public CleanLinksMapper(String replacement, boolean careful) {
        links = careful ? new WebAddresses(replacement)::replace : new LinkScanner(replacement)::replace;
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
