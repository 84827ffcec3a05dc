package org.steelworks.data.clean.flow;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.duplicates.DuplicateSearch;
import org.steelworks.data.clean.duplicates.Duplicates;
import org.steelworks.data.clean.duplicates.Signatures;
import org.steelworks.data.read.unit.OperatorTally;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitTally;

/** Looks up the results of the duplicate search by work unit. Thread-safe until closed. */
final class Deduplication implements Closeable {
    private final PreparePlan plan;
    private final UnitFolder folder;
    private final Map<Integer, UnitTally> tallies;
    private final Map<List<Deduplicator>, Group> groups = new LinkedHashMap<>();
    /** The deduplicated units by unit number. Queried for every document. */
    private final Map<Integer, GroupMember> members = new HashMap<>();

    /** Locates a document by its index among the unit's documents that reached the deduplicators. */
    record Location(Unit unit, long document) {}

    /** A dropped document and the one kept instead. */
    record Pair(Location dropped, Location kept) {}

    /** A unit's group, and the index of the unit's first document in that group. */
    private record GroupMember(Group group, long firstDocument) {
        int deduplicatorNumber(long document) {
            return group.duplicates.droppedBy(firstDocument + document);
        }
    }

    private record Group(SearchGroup units, List<Deduplicator> deduplicators, Duplicates duplicates) {}

    /** Opens the result of a search that is complete. */
    Deduplication(PreparePlan plan, UnitFolder folder, Map<Integer, UnitTally> tallies) throws IOException {
        this.plan = plan;
        this.folder = folder;
        this.tallies = tallies;
        try {
            for (SearchGroup units : SearchGroup.of(plan, tallies)) {
                DuplicateSearch search = units.search(folder);
                Group group = new Group(units, search.source().deduplicators(), search.result());
                groups.put(group.deduplicators, group);
                for (SearchGroup.UnitEntry member : units.members()) {
                    members.put(
                            member.unit(),
                            new GroupMember(
                                    group,
                                    member.end() - tallies.get(member.unit()).kept()));
                }
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private Location locate(Group group, long document) {
        int unit = group.units.member(document).unit();
        return new Location(plan.units().get(unit), document - members.get(unit).firstDocument);
    }

    private Path signatureFile(Unit unit) {
        return folder.part(unit.number(), UnitFolder.Part.SIGNATURES);
    }

    /** Opens a unit's signature file. Requires {@link #mayHaveDuplicates} to be true for the unit. */
    Signatures.Reader signatures(Unit unit) throws IOException {
        return new Signatures.Reader(signatureFile(unit), members.get(unit.number()).group.deduplicators);
    }

    /** Returns a set's first duplicate pairs, in one list per deduplicator. */
    List<List<Pair>> pairs(int set) {
        List<Deduplicator> deduplicators = plan.spec().sets().get(set).recipe().deduplicators();
        Group group = groups.get(deduplicators);
        List<List<Pair>> pairs = new ArrayList<>();
        for (int i = 1; i <= deduplicators.size(); i++) {
            List<Pair> dropped = new ArrayList<>();
            group.duplicates
                    .pairs(i, set)
                    .forEach((document, kept) -> dropped.add(new Pair(locate(group, document), locate(group, kept))));
            pairs.add(dropped);
        }
        return pairs;
    }

    /** Returns the name of the deduplicator that drops the document, or null if it is kept. */
    String droppedBy(Unit unit, long document) {
        int deduplicator = deduplicatorNumber(unit, document);
        return deduplicator == 0
                ? null
                : members.get(unit.number())
                        .group
                        .deduplicators
                        .get(deduplicator - 1)
                        .name();
    }

    /** Returns the 1-based number of the deduplicator that drops the document, or 0 if it is kept. */
    int deduplicatorNumber(Unit unit, long document) {
        GroupMember member = members.get(unit.number());
        return member == null ? 0 : member.deduplicatorNumber(document);
    }

    /** Whether a document of the unit may be a duplicate. */
    boolean mayHaveDuplicates(Unit unit) {
        return members.containsKey(unit.number());
    }

    /** Returns the unit's counts after deduplication. */
    UnitTally tally(Unit unit) {
        UnitTally before = tallies.get(unit.number());
        GroupMember member = members.get(unit.number());
        if (member == null) {
            return before;
        }
        long[] dropped = new long[member.group.deduplicators.size()];
        for (long document = 0; document < before.kept(); document++) {
            int deduplicator = member.deduplicatorNumber(document);
            if (deduplicator > 0) {
                dropped[deduplicator - 1]++;
            }
        }
        List<OperatorTally> operators = new ArrayList<>(before.operators());
        long remaining = before.kept();
        int first = operators.size() - dropped.length;
        for (int i = 0; i < dropped.length && first >= 0; i++) {
            OperatorTally beforeSearch = operators.get(first + i);
            operators.set(
                    first + i,
                    new OperatorTally(beforeSearch.name(), remaining, remaining - dropped[i], 0, beforeSearch.nanos()));
            remaining -= dropped[i];
        }
        return before.with(remaining, operators);
    }

    @Override
    public void close() {
        groups.values().forEach(group -> group.duplicates.close());
    }
}
