package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * The ordered shards in a list of files and folders, identified by content. Reads are thread-safe. Call {@link #close}
 * only after all reads have ended.
 */
public final class ShardSet implements AutoCloseable {
    /** Determines the order of the shards, and which blocks count as samples. */
    public enum ShardOrder {
        /** In index order, or sorted by name. Trailing blocks that hold only padding are not samples. */
        AS_PACKED,
        /** Sorted by Steel-LLM's MD5 identity. Every block is a sample, as in its loader. */
        AS_ORIGINAL
    }

    /**
     * The recipe's requirements for shards.
     *
     * @param blockLength the number of tokens per block: the sequence length plus one
     * @param padId the padding token, needed only for folders without an index
     * @param arrangement the order of the shards
     */
    public record Requirements(int blockLength, int padId, ShardOrder arrangement) {}

    /**
     * One shard of the set.
     *
     * @param name its folder and file name, for messages
     * @param entry its digest and sample count, as stored in the data ledger
     */
    public record Member(String name, ShardEntry entry, ShardFile shard) {}

    private final List<Member> members;
    private final List<String> notes;
    private final Map<String, Member> byHash = new HashMap<>();

    private ShardSet(List<Member> members, List<String> notes) {
        this.members = List.copyOf(members);
        this.notes = List.copyOf(notes);
        members.forEach(member -> byHash.putIfAbsent(member.entry().sha256(), member));
    }

    /**
     * Opens shards and hashes any that are not in the {@link DigestCache}.
     *
     * @param roots shard files, indexed folders, or folders that contain {@code .bin} files directly or in immediate
     *     subfolders
     * @throws InvalidShard if a shard is missing, changed or corrupt, or has the wrong block length. The message names
     *     the shard.
     */
    public static ShardSet open(List<Path> roots, Requirements expectation) throws IOException {
        return open(roots, expectation, new HashProgress());
    }

    /** Opens shards and reports the hashing progress. */
    public static ShardSet open(List<Path> roots, Requirements expectation, HashProgress progress) throws IOException {
        ShardSetReader reader = new ShardSetReader(expectation, DigestCache.ofUser(), progress);
        for (Path root : roots) {
            reader.add(root);
        }
        return new ShardSet(reader.orderedMembers(), reader.notes());
    }

    /** Returns a set with the other set's shards appended. The result owns all shards, so close neither input. */
    ShardSet with(ShardSet added) {
        List<Member> all = new ArrayList<>(members);
        all.addAll(added.members);
        List<String> allNotes = new ArrayList<>(notes);
        allNotes.addAll(added.notes);
        return new ShardSet(all, allNotes);
    }

    /** Notes on skipped files, one sentence each. */
    public List<String> notes() {
        return notes;
    }

    /** The shards in order. */
    public List<Member> members() {
        return members;
    }

    /** Whether the set has a shard with this content. */
    boolean contains(ShardEntry entry) {
        return byHash.containsKey(entry.sha256());
    }

    /**
     * Returns the shard with this entry's content hash.
     *
     * @throws InvalidShard if the set has no such shard
     */
    public Member find(ShardEntry entry) throws InvalidShard {
        Member member = byHash.get(entry.sha256());
        if (member == null) {
            throw new InvalidShard(
                    "the shard with content sha256 " + entry.sha256() + " (" + entry.blocks()
                            + " blocks), which the run's data ledger lists, is in none of the files of data.train; put it back");
        }
        if (member.shard().blocks() < entry.blocks()) {
            throw new InvalidShard(member.name() + ": the run's data ledger lists it with " + entry.blocks()
                    + " blocks, but it holds " + member.shard().blocks() + " of "
                    + member.shard().blockLength()
                    + " tokens; resume with the sequence length that the run began with");
        }
        return member;
    }

    @Override
    public void close() {
        members.forEach(member -> member.shard().close());
    }
}
