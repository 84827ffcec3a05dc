package org.steelworks.data.clean.flow;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.duplicates.Signatures;
import org.steelworks.data.clean.evidence.DuplicatePair;
import org.steelworks.data.clean.evidence.Evidence;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitTally;

/** Collects an input set's operator statistics, example documents and example duplicate pairs for the report. */
final class SetEvidence {

    private final PreparePlan plan;
    private final UnitFolder folder;
    private final UnitOffsets starts;
    private final Deduplication duplicates;

    SetEvidence(PreparePlan plan, UnitFolder folder, Map<Integer, UnitTally> tallies, Deduplication duplicates) {
        this.plan = plan;
        this.folder = folder;
        this.starts = UnitOffsets.of(plan, tallies, UnitTally::records);
        this.duplicates = duplicates;
    }

    /** Merges the units' evidence for each input set. Does not depend on the duplicate search. */
    static List<Evidence> ofSets(PreparePlan plan, UnitFolder folder, Map<Integer, UnitTally> tallies)
            throws IOException {
        UnitOffsets starts = UnitOffsets.of(plan, tallies, UnitTally::records);
        List<Evidence> sets = new ArrayList<>();
        for (int set = 0; set < plan.spec().sets().size(); set++) {
            OperatorRecipe recipe = plan.spec().sets().get(set).recipe();
            Evidence merged = Evidence.none(recipe);
            for (Unit unit : plan.units(set)) {
                Evidence unitEvidence = JSON.readValue(
                        folder.part(unit.number(), UnitFolder.Part.EVIDENCE).toFile(), Evidence.class);
                merged = merged.merge(unitEvidence.withIndexOffset(starts.of(unit)), recipe);
            }
            sets.add(merged);
        }
        return sets;
    }

    /** Returns a set's first duplicate pairs, in one list per deduplicator. */
    List<List<DuplicatePair>> duplicates(int set) throws IOException {
        List<List<Deduplication.Pair>> pairsByDeduplicator = duplicates.pairs(set);
        Map<Deduplication.Location, DuplicatePair.Side> excerpts = excerpts(pairsByDeduplicator);
        List<List<DuplicatePair>> pairs = new ArrayList<>();
        for (List<Deduplication.Pair> group : pairsByDeduplicator) {
            pairs.add(group.stream()
                    .map(pair -> new DuplicatePair(excerpts.get(pair.dropped()), excerpts.get(pair.kept())))
                    .toList());
        }
        return pairs;
    }

    private Map<Deduplication.Location, DuplicatePair.Side> excerpts(List<List<Deduplication.Pair>> pairs)
            throws IOException {
        Map<Unit, Set<Long>> documentsByUnit = new HashMap<>();
        for (List<Deduplication.Pair> group : pairs) {
            for (Deduplication.Pair pair : group) {
                for (Deduplication.Location location : List.of(pair.dropped(), pair.kept())) {
                    documentsByUnit
                            .computeIfAbsent(location.unit(), unit -> new TreeSet<>())
                            .add(location.document());
                }
            }
        }
        Map<Deduplication.Location, DuplicatePair.Side> excerpts = new HashMap<>();
        for (Map.Entry<Unit, Set<Long>> unit : documentsByUnit.entrySet()) {
            readExcerpts(unit.getKey(), unit.getValue(), excerpts);
        }
        return excerpts;
    }

    private void readExcerpts(Unit unit, Set<Long> documents, Map<Deduplication.Location, DuplicatePair.Side> excerpts)
            throws IOException {
        try (BufferedReader lines = Files.newBufferedReader(
                        folder.part(unit.number(), UnitFolder.Part.DOCUMENTS), StandardCharsets.UTF_8);
                Signatures.Reader signatures = duplicates.signatures(unit)) {
            long line = 0;
            for (long document : documents) {
                for (; line < document; line++) {
                    lines.readLine();
                    signatures.nextIndex();
                }
                String text = LineJson.read(lines.readLine()).path("text").asText();
                line++;
                long index = starts.of(unit) + signatures.nextIndex();
                excerpts.put(
                        new Deduplication.Location(unit, document),
                        DuplicatePair.Side.of(plan.set(unit).name(), unit.file().source(), index, text));
            }
        }
    }
}
