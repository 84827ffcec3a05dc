package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.MarkupStrip;
import org.steelworks.text.html.HtmlText;

/**
 * Replaces a text by what an HTML document of that source shows; items of lists begin with {@code \n*}. When careful, only tags
 * of HTML go, and a {@code <} that means less than stays ({@link MarkupStrip}).
 */
public final class CleanHtmlMapper implements Mapper {
    public static final String NAME = "clean_html_mapper";

    private static final String ITEM = "\n*";

    private final boolean careful;

    /** The original's mapper. */
    public CleanHtmlMapper() {
        this(false);
    }

    /** @param careful whether only tags of HTML are mark-up */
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
        String listed = text.replace("<li>", ITEM)
                .replace("</li>", "")
                .replace("<ol>", ITEM)
                .replace("</ol>", "");
        String shown = HtmlText.body(listed);
        return shown.equals(text) ? text : shown;
    }
}
