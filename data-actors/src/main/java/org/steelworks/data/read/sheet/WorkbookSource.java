package org.steelworks.data.read.sheet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.ExpansionLimit;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.Split;

/**
 * Reads the rows of an Excel workbook. It reads every visible sheet whose header has recognized column names, or the
 * first sheet if none has. Row numbers continue across sheets. Not thread-safe.
 */
public final class WorkbookSource implements RecordSource {
    /** The number of recognized column names that qualifies a sheet. A sheet of notes may contain one by chance. */
    private static final int MIN_KNOWN_NAMES = 2;

    private final Workbook book;
    private final TableLayout layout;
    private final int maxRowBytes;
    private final Queue<Workbook.Tab> pendingSheets = new ArrayDeque<>();
    private final List<String> notes = new ArrayList<>();
    /** Names of the sheets that were opened, by the number of rows before them. */
    private final NavigableMap<Long, String> sheetNamesByRowOffset = new TreeMap<>();

    private SheetSource current;
    private long bytesLeft;
    private long rowsBefore;
    private long blankBefore;
    private long records;
    private boolean ended;

    private WorkbookSource(Workbook book, TableLayout layout, int maxRowBytes, long fileBytes) {
        this.book = book;
        this.layout = layout;
        this.maxRowBytes = maxRowBytes;
        this.bytesLeft = ExpansionLimit.of(fileBytes);
    }

    /**
     * Opens a workbook.
     *
     * @param maxRowBytes the maximum row size, in bytes
     * @throws DamagedInput if nothing can be read
     */
    public static RecordSource open(Path path, TableLayout layout, int maxRowBytes) throws IOException {
        long bytes = Files.size(path);
        WorkbookSource source = new WorkbookSource(Workbook.open(path), layout, maxRowBytes, bytes);
        try {
            source.chooseSheets();
            return source;
        } catch (IOException e) {
            source.close();
            throw e;
        }
    }

    private void chooseSheets() throws IOException {
        Map<Workbook.Tab, Integer> knownNameCounts = new LinkedHashMap<>();
        for (Workbook.Tab tab : book.tabs()) {
            if (tab.hidden()) {
                notes.add("skipped " + sheetLabel(tab.name()) + ": it is hidden");
                continue;
            }
            try (SheetSource sheet = new SheetSource(Worksheet.preview(book, tab), layout, maxRowBytes)) {
                if (!sheet.isEmpty()) {
                    knownNameCounts.put(tab, sheet.knownNameCount());
                }
            }
        }
        int requiredCount =
                Math.min(MIN_KNOWN_NAMES, knownNameCounts.values().stream().reduce(0, Math::max));
        boolean hasTrain = !layout.strict()
                && knownNameCounts.keySet().stream().anyMatch(tab -> Split.of(tab.name()) == Split.TRAIN);
        knownNameCounts.forEach((tab, nameCount) -> {
            if (hasTrain && Split.of(tab.name()).isHeldOut()) {
                notes.add(
                        "skipped " + sheetLabel(tab.name()) + ": it is held out; save it as a separate file to use it");
            } else if (nameCount < requiredCount || (requiredCount == 0 && !pendingSheets.isEmpty())) {
                notes.add("skipped " + sheetLabel(tab.name()) + ": it has no header with the expected column names");
            } else {
                pendingSheets.add(tab);
            }
        });
        if (pendingSheets.size() > 1) {
            notes.add("read "
                    + String.join(
                            ", ",
                            pendingSheets.stream()
                                    .map(tab -> sheetLabel(tab.name()))
                                    .toList()));
        }
        if (book.hasCommentsOrImages()) {
            notes.add("skipped its comments and images");
        }
    }

    private static String sheetLabel(String sheet) {
        return "sheet \"" + sheet.replaceAll("\\p{Cc}", " ") + "\"";
    }

    @Override
    public RawLine next() throws IOException {
        try {
            while (!ended && (current != null || openNext())) {
                RawLine row = current.next();
                if (row != null) {
                    // A shared string or a merged cell may be repeated in every row.
                    bytesLeft -= Math.max(row.bytes().length, current.lastLength());
                    if (bytesLeft < 0) {
                        throw Workbook.tooLarge();
                    }
                    ended = row.laterRecordsLost();
                    return new RawLine(
                            rowsBefore + row.number(), records++, row.bytes(), row.problem(), row.laterRecordsLost());
                }
                notes.addAll(currentNotes());
                rowsBefore += current.lines();
                blankBefore += current.blankLines();
                current.close();
                current = null;
            }
            return null;
        } catch (DamagedInput e) {
            ended = true;
            return new RawLine(0, records++, new byte[0], e.getMessage(), true);
        }
    }

    private boolean openNext() throws IOException {
        Workbook.Tab tab = pendingSheets.poll();
        if (tab != null) {
            sheetNamesByRowOffset.put(rowsBefore, tab.name());
            current = new SheetSource(Worksheet.open(book, tab), layout, maxRowBytes);
        }
        return tab != null;
    }

    private List<String> currentNotes() {
        return current == null
                ? List.of()
                : current.notes().stream()
                        .map(note ->
                                sheetLabel(sheetNamesByRowOffset.lastEntry().getValue()) + ": " + note)
                        .toList();
    }

    @Override
    public List<String> notes() {
        List<String> all = new ArrayList<>(notes);
        all.addAll(currentNotes());
        return all;
    }

    @Override
    public Optional<String> location(long number) {
        return Optional.ofNullable(sheetNamesByRowOffset.lowerEntry(number))
                .map(sheet -> sheetLabel(sheet.getValue()) + ", row " + (number - sheet.getKey()));
    }

    @Override
    public long lines() {
        return rowsBefore + (current == null ? 0 : current.lines());
    }

    @Override
    public long blankLines() {
        return blankBefore + (current == null ? 0 : current.blankLines());
    }

    @Override
    public void close() throws IOException {
        // This also closes the stream of the current sheet.
        book.close();
    }
}
