package org.steelworks.ops.node.dashboard.page;

import java.util.function.Consumer;
import org.steelworks.core.html.Html;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;

/** The layout shared by all pages: head, navigation, language switch and connection status. */
public final class PageLayout {
    /** The folder of the style sheet, the scripts and the translations. */
    public static final String RESOURCES = "/org/steelworks/ops/node/dashboard/";

    /** A browser may keep the assets, because each start of a node gives them new addresses. */
    private static final String ASSET_VERSION = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

    private final Words words;
    private final Language language;
    private final String path;

    /** {@code path} is the page's own address, for the navigation and the language switch. */
    public PageLayout(Language language, String path) {
        this.language = language;
        this.words = new Words(language);
        this.path = path;
    }

    /** Renders a page that refreshes automatically. */
    public String live(String title, Consumer<Html> content) {
        return page(title, true, false, content);
    }

    /** Renders a live page that also loads the scripts of {@link ChartPanels}. */
    public String withCharts(String title, Consumer<Html> content) {
        return page(title, true, true, content);
    }

    /** Renders a static page without navigation. */
    public String renderStatic(String title, Consumer<Html> content) {
        return page(title, false, false, content);
    }

    private String page(String title, boolean live, boolean charts, Consumer<Html> content) {
        Html html = new Html().raw("<!doctype html>");
        html.open("html", "lang", language.tag()).open("head");
        html.open("meta", "charset", "utf-8");
        html.open("meta", "name", "viewport", "content", "width=device-width, initial-scale=1");
        html.element("title", title + " · Steelworks");
        html.open("link", "rel", "icon", "href", asset("icon.svg"), "type", "image/svg+xml");
        html.open("link", "rel", "stylesheet", "href", asset("steel.css"));
        html.element("script", "", "src", asset("steel.js"), "defer", "");
        if (charts) {
            html.open("link", "rel", "stylesheet", "href", asset("uplot.css"));
            html.element("script", "", "src", asset("uplot.js"), "defer", "");
            html.element("script", "", "src", asset("charts.js"), "defer", "");
        }
        html.close("head");
        html.open(
                "body",
                "data-live",
                live ? "on" : null,
                "data-now",
                words.translate("age.now"),
                "data-no-token",
                words.translate("action.no_token"),
                "data-lost",
                words.translate("action.lost"),
                "data-done",
                words.translate("action.done"));
        html.element("a", words.translate("nav.skip"), "href", "#main", "class", "skip");
        renderHeader(html, live);
        html.open("main", "id", "main");
        if (live) {
            staleWarning(html);
        }
        content.accept(html);
        html.close("main");
        html.element("p", "", "id", "announce", "class", "quiet", "role", "status", "aria-live", "polite");
        return html.close("body").close("html").toString();
    }

    /**
     * Renders a hidden warning that the page's script shows if the node stops responding, so that stale values are not
     * mistaken for current ones.
     */
    private void staleWarning(Html html) {
        html.open("div", "id", "stale", "class", "alarm urgent first", "role", "alert", "hidden", "");
        html.open("h2").element("span", "⚠", "class", "icon", "aria-hidden", "true");
        html.text(words.translate("stale.title")).close("h2");
        html.open("p")
                .element("strong", words.translate("attention.do") + " ")
                .text(words.translate("stale.do"))
                .close("p");
        html.open("p", "class", "since").text(words.translate("stale.since") + " ");
        html.element("time", "", "data-age", "").close("p").close("div");
    }

    private void renderHeader(Html html, boolean live) {
        html.open("header", "class", "top").open("a", "href", "/", "class", "brand");
        html.open("img", "src", asset("icon.svg"), "alt", "", "width", "26", "height", "26");
        html.element("span", "Steelworks").close("a");
        if (live) {
            html.open("nav", "aria-label", words.translate("nav.label"));
            link(html, "/", words.translate("nav.overview"));
            link(html, "/ui/cluster", words.translate("nav.cluster"));
            html.close("nav");
        }
        html.element("span", "", "class", "grow");
        if (live) {
            html.open("span", "id", "link", "class", "link wait", "data-live-word", words.translate("link.live"));
            html.element("span", "", "class", "dot", "aria-hidden", "true");
            html.element(
                    "span", words.translate("link.wait"), "class", "word", "data-wait", words.translate("link.wait"));
            html.close("span");
        }
        Language other = language.other();
        String switchUrl = path + (path.contains("?") ? "&" : "?") + "lang=" + other.tag();
        html.element("a", other.nativeName(), "href", switchUrl, "lang", other.tag(), "class", "tongue");
        html.close("header");
    }

    private static String asset(String name) {
        return "/ui/" + name + "?v=" + ASSET_VERSION;
    }

    private void link(Html html, String href, String text) {
        html.element("a", text, "href", href, "aria-current", href.equals(path) ? "page" : null);
    }
}
