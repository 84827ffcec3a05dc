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

/** Looks up the result of the duplicate search by unit. Thread-safe until closed. */
final class Deduplication implements Closeable {
    private final PreparePlan plan;
    private final UnitFolder folder;
    private final Map<Integer, UnitTally> tallies;
    private final Map<List<Deduplicator>, Group> groups = new LinkedHashMap<>();
    /** The deduplicated units by unit number. Queried for every document. */
    private final Map<Integer, Compared> compared = new HashMap<>();

    /** Locates a document by its index among the unit's documents that reached the deduplicators. */
    record Place(Unit unit, long document) {}

    /** A dropped document and the one kept instead. */
    record Pair(Place dropped, Place kept) {}

    /** A unit's group, and the index of the unit's first document in that group. */
    private record Compared(Group group, long firstDocument) {
        int number(long document) {
            return group.found.droppedBy(firstDocument + document);
        }
    }

    private record Group(SearchGroup units, List<Deduplicator> deduplicators, Duplicates found) {}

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
                for (SearchGroup.Member member : units.members()) {
                    compared.put(
                            member.unit(),
                            new Compared(
                                    group,
                                    member.end() - tallies.get(member.unit()).kept()));
                }
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private Place place(Group group, long document) {
        int unit = group.units.member(document).unit();
        return new Place(plan.units().get(unit), document - compared.get(unit).firstDocument);
    }

    private Path signatureFile(Unit unit) {
        return folder.part(unit.number(), UnitFolder.Part.SIGNATURES);
    }

    /** The signatures of a unit that {@link #any may have} duplicates. */
    Signatures.Reader signatures(Unit unit) throws IOException {
        return new Signatures.Reader(signatureFile(unit), compared.get(unit.number()).group.deduplicators);
    }

    /** Returns a set's first duplicate pairs, in one list per deduplicator. */
    List<List<Pair>> pairs(int set) {
        List<Deduplicator> deduplicators = plan.spec().sets().get(set).recipe().deduplicators();
        Group group = groups.get(deduplicators);
        List<List<Pair>> pairs = new ArrayList<>();
        for (int i = 1; i <= deduplicators.size(); i++) {
            List<Pair> dropped = new ArrayList<>();
            group.found
                    .pairs(i, set)
                    .forEach((document, kept) -> dropped.add(new Pair(place(group, document), place(group, kept))));
            pairs.add(dropped);
        }
        return pairs;
    }

    /** Returns the name of the deduplicator that drops the document, or null if it is kept. */
    String droppedBy(Unit unit, long document) {
        int by = number(unit, document);
        return by == 0
                ? null
                : compared.get(unit.number()).group.deduplicators.get(by - 1).name();
    }

    /** Returns the 1-based number of the deduplicator that drops the document, or 0 if it is kept. */
    int number(Unit unit, long document) {
        Compared its = compared.get(unit.number());
        return its == null ? 0 : its.number(document);
    }

    /** Whether a document of the unit may be a duplicate. */
    boolean any(Unit unit) {
        return compared.containsKey(unit.number());
    }

    /** Returns the unit's counts after deduplication. */
    UnitTally tally(Unit unit) {
        UnitTally before = tallies.get(unit.number());
        Compared its = compared.get(unit.number());
        if (its == null) {
            return before;
        }
        long[] dropped = new long[its.group.deduplicators.size()];
        for (long document = 0; document < before.kept(); document++) {
            int by = its.number(document);
            if (by > 0) {
                dropped[by - 1]++;
            }
        }
        List<OperatorTally> operators = new ArrayList<>(before.operators());
        long left = before.kept();
        int first = operators.size() - dropped.length;
        for (int i = 0; i < dropped.length && first >= 0; i++) {
            OperatorTally signed = operators.get(first + i);
            operators.set(first + i, new OperatorTally(signed.name(), left, left - dropped[i], 0, signed.nanos()));
            left -= dropped[i];
        }
        return before.with(left, operators);
    }

    @Override
    public void close() {
        groups.values().forEach(group -> group.found.close());
    }
}
