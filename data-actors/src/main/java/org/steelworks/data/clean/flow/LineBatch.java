package org.steelworks.data.clean.flow;

import java.util.List;
import org.steelworks.data.read.record.RawLine;

/**
 * Consecutive lines of a unit.
 *
 * @param lines the non-blank lines
 * @param linesRead the number of lines, including blank ones
 * @param blank the number of blank lines skipped
 * @param bytes the number of bytes read from disk
 */
record LineBatch(List<RawLine> lines, long linesRead, long blank, long bytes) {}
