package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.MarkupStrip;
import org.steelworks.text.html.HtmlText;

/**
 * Extracts the text of an HTML document. List items start with {@code \n*}. Careful mode removes only known HTML tags
 * and keeps a {@code <} that means less than ({@link MarkupStrip}).
 */
public final class CleanHtmlMapper implements Mapper {
    public static final String NAME = "clean_html_mapper";

    private static final String ITEM = "\n*";

    private final boolean careful;

    /** Creates a mapper that matches Data-Juicer. */
    public CleanHtmlMapper() {
        this(false);
    }

    /** @param careful whether to remove only known HTML tags */
    public CleanHtmlMapper(boolean careful) {
        this.careful = careful;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        if (careful) {
            return MarkupStrip.strip(text);
        }
        String withListMarkers = text.replace("<li>", ITEM)
                .replace("</li>", "")
                .replace("<ol>", ITEM)
                .replace("</ol>", "");
        String extracted = HtmlText.body(withListMarkers);
        return extracted.equals(text) ? text : extracted;
    }
}
