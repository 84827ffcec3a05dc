package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.duplicates.DuplicateSearch;
import org.steelworks.data.clean.duplicates.Ranges;
import org.steelworks.data.clean.duplicates.SearchFolder;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.duplicates.SignatureSource;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.data.read.unit.UnitTally;

/**
 * A group of work units that are deduplicated together. Datasets with identical deduplicators share a group. A group is stored
 * in the units' folder, so that a data node can run a search task without the plan.
 */
public final class SearchGroup {
    private final int number;
    private final List<Deduplicator> deduplicators;
    private final List<UnitEntry> members;
    private final Ranges documentRanges;

    /**
     * A work unit in the group.
     *
     * @param end the cumulative document count up to and including this unit
     * @param fromSingleDocument whether the unit's documents are chunks of a single source text
     */
    record UnitEntry(int unit, int set, long end, boolean fromSingleDocument) {}

    private SearchGroup(int number, List<Deduplicator> deduplicators, List<UnitEntry> members) {
        this.number = number;
        this.deduplicators = deduplicators;
        this.members = members;
        this.documentRanges =
                new Ranges(members.stream().mapToLong(UnitEntry::end).toArray());
    }

    /** Returns the deduplicators of each group in the plan, indexed by group number. */
    public static List<List<Deduplicator>> deduplicators(PreparePlan plan) {
        return plan.spec().sets().stream()
                .map(set -> set.recipe().deduplicators())
                .filter(deduplicators -> !deduplicators.isEmpty())
                .distinct()
                .toList();
    }

    static List<SearchGroup> of(PreparePlan plan, Map<Integer, UnitTally> tallies) {
        List<SearchGroup> groups = new ArrayList<>();
        for (List<Deduplicator> deduplicators : deduplicators(plan)) {
            List<UnitEntry> members = new ArrayList<>();
            long documents = 0;
            for (Unit unit : plan.units()) {
                if (plan.set(unit).recipe().deduplicators().equals(deduplicators)) {
                    documents += tallies.get(unit.number()).kept();
                    members.add(new UnitEntry(
                            unit.number(),
                            unit.file().set(),
                            documents,
                            unit.file().container().isOneDocument()));
                }
            }
            groups.add(new SearchGroup(groups.size(), deduplicators, members));
        }
        return groups;
    }

    /** Stores the groups of a plan whose units are done, and returns the stages of their searches. */
    public static List<SearchStage> plan(PreparePlan plan, UnitFolder folder, UnitStore store) throws IOException {
        List<SearchStage> stages = new ArrayList<>();
        for (SearchGroup group : of(plan, plan.tallies(folder))) {
            // Remove the scratch files of an unfinished search from an earlier release.
            new UnitFolder(folder.folder().resolve("duplicates-" + group.number)).remove();
            file(folder, group.number).write(group.members.toArray(UnitEntry[]::new), store);
            stages.addAll(group.search(folder).stages());
        }
        return stages;
    }

    /** Loads a stored group and returns its duplicate search. */
    public static DuplicateSearch open(UnitFolder folder, int number, List<Deduplicator> deduplicators)
            throws IOException {
        StateFile<UnitEntry[]> file = file(folder, number);
        UnitEntry[] members =
                file.read().orElseThrow(() -> new IOException(file.name() + " is missing in " + folder.folder()));
        return new SearchGroup(number, deduplicators, List.of(members)).search(folder);
    }

    private static StateFile<UnitEntry[]> file(UnitFolder folder, int number) {
        return new StateFile<>(folder, "group-" + number + ".json", UnitEntry[].class);
    }

    /**
     * Creates the duplicate search, with one document range per dataset. Sets that belong to another group have an empty
     * part.
     */
    DuplicateSearch search(UnitFolder folder) {
        long[] setEnds = new long[members.get(members.size() - 1).set() + 1];
        members.forEach(member -> setEnds[member.set()] = member.end());
        for (int set = 1; set < setEnds.length; set++) {
            setEnds[set] = Math.max(setEnds[set], setEnds[set - 1]);
        }
        SignatureSource source = new SignatureSource(
                file -> folder.part(members.get(file).unit(), UnitFolder.Part.SIGNATURES),
                documentRanges,
                new Ranges(setEnds),
                deduplicators,
                this::areFromSameText);
        return new DuplicateSearch(source, SearchFolder.of(folder), number);
    }

    private boolean areFromSameText(long document, long other) {
        UnitEntry member = member(document);
        return member.fromSingleDocument() && member.equals(member(other));
    }

    UnitEntry member(long document) {
        return members.get(documentRanges.indexOf(document));
    }

    List<UnitEntry> members() {
        return members;
    }
}
