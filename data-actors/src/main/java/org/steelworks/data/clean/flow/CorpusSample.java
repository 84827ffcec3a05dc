package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.unit.Unit;

/** Reads the first documents of units that are spread over a plan. The sample depends only on the plan. */
final class CorpusSample {
    private static final int MAX_UNITS = 64;
    private static final int DOCUMENTS = 1024;
    private static final int BYTES = 4 << 20;

    private CorpusSample() {}

    static List<String> of(PreparePlan plan) {
        List<Unit> units = plan.units();
        int count = Math.min(MAX_UNITS, units.size());
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Unit unit = units.get((int) ((long) i * units.size() / count));
            try {
                texts.addAll(firstTexts(plan, unit, DOCUMENTS / count, BYTES / count));
            } catch (IOException e) {
                throw new PrepareFailure(
                        unit.file().path() + " cannot be read: " + e.getMessage() + "; repair it, or leave it out", e);
            }
        }
        return texts;
    }

    private static List<String> firstTexts(PreparePlan plan, Unit unit, int maxRecords, int maxBytes)
            throws IOException {
        InputSet set = plan.set(unit);
        RawParser parser = unit.file().format().parser(plan.spec().rules(), set.textField());
        List<String> texts = new ArrayList<>();
        int records = 0;
        long bytes = 0;
        try (UnitReader reader = UnitReader.open(plan.spec(), unit, set.textField(), set.maxDocumentChars())) {
            for (var batch = reader.next(); batch.isPresent(); batch = reader.next()) {
                for (RawLine line : batch.get().lines()) {
                    if (parser.parse(line, field -> {}) instanceof RawRecord.Text text) {
                        texts.add(text.text());
                    }
                    bytes += line.bytes().length;
                    if (++records == maxRecords || bytes >= maxBytes) {
                        return texts;
                    }
                }
            }
        }
        return texts;
    }
}
