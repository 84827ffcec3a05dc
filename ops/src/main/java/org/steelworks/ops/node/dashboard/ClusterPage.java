package org.steelworks.ops.node.dashboard;

import java.util.List;
import java.util.function.Predicate;
import org.steelworks.core.html.Html;
import org.steelworks.ops.node.status.ClusterSnapshot;

/** Members, workers, actors and their health. */
record ClusterPage(Html html, Words words) {

    static String render(Language language, ClusterSnapshot snapshot, PageRequest asked) {
        Words words = new Words(language);
        return new Frame(language, "/ui/cluster").live(words.say("cluster.title"), html -> {
            html.element("h1", words.say("cluster.title"));
            new AttentionSection(html, words, snapshot).all();
            new ClusterPage(html, words).contents(snapshot);
            Sections sections = new Sections(html, words);
            sections.filter(asked);
            new MembersSection(html, words, sections).show(snapshot, asked);
            sections.workers(snapshot.workers(), asked);
            sections.actors(snapshot.actors(), asked);
        });
    }

    /** Renders a link to each table, with the number of its rows that need attention. */
    private void contents(ClusterSnapshot snapshot) {
        html.open("nav", "class", "pages contents", "aria-label", words.say("cluster.title"));
        link("members", MembersSection.withMissing(snapshot), NeedsALook::member);
        link("workers", snapshot.workers(), NeedsALook::worker);
        link("actors", snapshot.actors(), NeedsALook::actor);
        html.close("nav");
    }

    private <T> void link(String section, List<T> all, Predicate<T> needsALook) {
        html.open("span").open("a", "href", "#" + section);
        html.text(words.say(section + ".title") + " " + Words.count(all.size()))
                .close("a")
                .text(" ");
        html.piece(words.look(all.stream().filter(needsALook).count())).close("span");
    }
}
