package org.steelworks.data.read.sheet;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.poi.ss.usermodel.BuiltinFormats;
import org.apache.poi.ss.usermodel.DataFormatter;
import org.apache.poi.ss.usermodel.DateUtil;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Turns a workbook's numbers into text. Dates and times use ISO 8601, because their display depends on the user's locale.
 * Other numbers look as their format shows them in English. Not thread-safe.
 */
final class CellFormats {
    /** Excel keeps 15 significant digits, so 0.1 + 0.2 shows as 0.3. */
    private static final MathContext DIGITS = new MathContext(15);

    private static final int MAX_FORMAT_LENGTH = 255;
    /** The day after 9999-12-31. */
    private static final double END_OF_DATES = 2_958_466;

    private static final Pattern DURATION = Pattern.compile("(?i)\\[(h+|m+|s+)]");
    private static final Pattern LITERALS = Pattern.compile("\"[^\"]*\"|\\[[^]]*]|\\\\.");
    private static final Pattern DATE_CODES = Pattern.compile("(?i)[ydhs]|mmm");

    private final Map<Integer, String> customFormats = new HashMap<>();
    private final List<Integer> formatIdByStyle = new ArrayList<>();
    private DataFormatter formatter;
    private boolean uses1904Dates;

    void use1904Dates() {
        uses1904Dates = true;
    }

    boolean isEmpty() {
        return formatIdByStyle.isEmpty();
    }

    void read(XmlPart styles) throws DamagedInput {
        try {
            while (styles.next(0)) {
                boolean isFormats = styles.is("numFmts");
                if (isFormats || styles.is("cellXfs")) {
                    readList(styles, isFormats);
                }
            }
        } catch (NumberFormatException e) {
            throw styles.damaged();
        }
    }

    private void readList(XmlPart styles, boolean isFormats) throws DamagedInput {
        int parentDepth = styles.depth();
        while (styles.next(parentDepth)) {
            String id = styles.attribute("numFmtId");
            if (isFormats && styles.attribute("formatCode").length() <= MAX_FORMAT_LENGTH) {
                customFormats.put(Integer.parseInt(id), styles.attribute("formatCode"));
            } else if (styles.is("xf")) {
                formatIdByStyle.add(id.isEmpty() ? 0 : Integer.parseInt(id));
            }
            if (Math.max(customFormats.size(), formatIdByStyle.size()) > Workbook.MAX_ENTRIES) {
                throw styles.damaged();
            }
        }
    }

    /** @throws NumberFormatException if the value is not a finite number */
    String text(String value, int style) {
        double number = Double.parseDouble(value);
        String plain = new BigDecimal(number).round(DIGITS).stripTrailingZeros().toPlainString();
        int id = style >= 0 && style < formatIdByStyle.size() ? formatIdByStyle.get(style) : 0;
        boolean asianDate = !customFormats.containsKey(id) && ((id >= 27 && id <= 36) || (id >= 50 && id <= 58));
        if (asianDate) {
            return date(number, plain);
        }
        String format =
                customFormats.containsKey(id) || id == 0 ? customFormats.get(id) : BuiltinFormats.getBuiltinFormat(id);
        if (format == null || format.matches("(?i)general|@|reserved.*|")) {
            // Programs other than Excel store long integers exactly.
            return value.matches("-?[1-9][0-9]*") ? value : plain;
        }
        if (!DURATION.matcher(format).find()
                && DATE_CODES.matcher(LITERALS.matcher(format).replaceAll("")).find()) {
            return date(number, plain);
        }
        if (formatter == null) {
            formatter = new DataFormatter(Locale.US);
        }
        try {
            String formatted = formatter.formatRawCellContents(number, id, format, uses1904Dates);
            return formatted.isBlank() ? plain : formatted.strip();
        } catch (RuntimeException e) {
            // POI does not support every format.
            return plain;
        }
    }

    private String date(double days, String fallback) {
        if (days < 0 || days >= END_OF_DATES) {
            return fallback;
        }
        LocalDateTime time = DateUtil.getLocalDateTime(days, uses1904Dates, true);
        if (days < 1) {
            return time.toLocalTime().toString();
        }
        return time.toLocalDate() + (time.toLocalTime().equals(LocalTime.MIDNIGHT) ? "" : " " + time.toLocalTime());
    }
}
