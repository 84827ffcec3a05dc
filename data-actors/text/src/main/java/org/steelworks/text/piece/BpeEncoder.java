package org.steelworks.text.piece;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * SentencePiece's BPE algorithm. Starting from characters, it merges the adjacent pair with the best score, leftmost on
 * ties, until no pair forms a piece. Immutable and thread-safe.
 */
final class BpeEncoder implements PieceEncoder {
    private final PieceTrie trie;
    private final PieceTrie userDefined;
    private final float[] scores;
    private final PieceModel.Kind[] kinds;

    BpeEncoder(PieceModel model) {
        List<PieceModel.Piece> pieces = model.pieces();
        trie = new PieceTrie(pieces, PieceModel.Kind::occursInText);
        userDefined = new PieceTrie(pieces, kind -> kind == PieceModel.Kind.USER_DEFINED);
        scores = new float[pieces.size()];
        kinds = new PieceModel.Kind[pieces.size()];
        for (int id = 0; id < scores.length; id++) {
            scores[id] = pieces.get(id).score();
            kinds[id] = pieces.get(id).kind();
        }
    }

    @Override
    public Segmentation encode(byte[] text, int length) {
        return new MergeState(text, length).run();
    }

    /** Two adjacent symbols that form a piece of {@code length} bytes. It is stale once either has been merged. */
    private record Pair(int left, int right, float score, int length) implements Comparable<Pair> {
        @Override
        public int compareTo(Pair other) {
            return score != other.score ? Float.compare(other.score, score) : Integer.compare(left, other.left);
        }
    }

    /** The merge state of one text. Its symbols form a doubly linked list, stored in index arrays. */
    private final class MergeState {
        private final byte[] text;
        private int[] starts;
        private int[] lengths;
        private int[] previous;
        private int[] next;
        private boolean[] frozen;
        private int count;
        private final PriorityQueue<Pair> mergeQueue = new PriorityQueue<>();
        /** The length of the left part of each UNUSED piece, which is needed to split it again at the end. */
        private final Map<Integer, Integer> leftLengths = new HashMap<>();

        MergeState(byte[] text, int length) {
            this.text = text;
            starts = new int[Math.max(16, length / 2)];
            lengths = new int[starts.length];
            frozen = new boolean[starts.length];
            for (int offset = 0; offset < length; ) {
                if (count == starts.length) {
                    starts = Arrays.copyOf(starts, 2 * count);
                    lengths = Arrays.copyOf(lengths, 2 * count);
                    frozen = Arrays.copyOf(frozen, 2 * count);
                }
                int userDefinedLength = userDefined.longestMatch(text, offset, length);
                starts[count] = offset;
                lengths[count] =
                        userDefinedLength > 0 ? userDefinedLength : PieceBytes.sequenceLength(text, offset, length);
                frozen[count] = userDefinedLength > 0;
                offset += lengths[count++];
            }
            previous = new int[count];
            next = new int[count];
            for (int i = 0; i < count; i++) {
                previous[i] = i - 1;
                next[i] = i + 1 < count ? i + 1 : -1;
            }
        }

        Segmentation run() {
            for (int i = 1; i < count; i++) {
                offer(i - 1, i);
            }
            for (Pair pair = mergeQueue.poll(); pair != null; pair = mergeQueue.poll()) {
                int left = pair.left();
                int right = pair.right();
                if (lengths[left] > 0 && lengths[right] > 0 && lengths[left] + lengths[right] == pair.length()) {
                    lengths[left] += lengths[right];
                    lengths[right] = 0;
                    next[left] = next[right];
                    if (next[right] >= 0) {
                        previous[next[right]] = left;
                    }
                    offer(previous[left], left);
                    offer(left, next[left]);
                }
            }
            Segmentation result = new Segmentation();
            for (int i = count == 0 ? -1 : 0; i >= 0; i = next[i]) {
                add(result, starts[i], starts[i] + lengths[i]);
            }
            return result;
        }

        private void offer(int left, int right) {
            if (left < 0 || right < 0 || frozen[left] || frozen[right]) {
                return;
            }
            int length = lengths[left] + lengths[right];
            int id = trie.find(text, starts[left], starts[left] + length);
            if (id != PieceTrie.NONE) {
                mergeQueue.add(new Pair(left, right, scores[id], length));
                if (kinds[id] == PieceModel.Kind.UNUSED) {
                    leftLengths.put(id, lengths[left]);
                }
            }
        }

        private void add(Segmentation result, int start, int end) {
            Deque<int[]> stack = new ArrayDeque<>();
            stack.push(new int[] {start, end});
            while (!stack.isEmpty()) {
                int[] part = stack.pop();
                int id = trie.find(text, part[0], part[1]);
                Integer left = id != PieceTrie.NONE && kinds[id] == PieceModel.Kind.UNUSED ? leftLengths.get(id) : null;
                if (left == null) {
                    result.add(part[1], id == PieceTrie.NONE);
                } else {
                    stack.push(new int[] {part[0] + left, part[1]});
                    stack.push(new int[] {part[0], part[0] + left});
                }
            }
        }
    }
}
