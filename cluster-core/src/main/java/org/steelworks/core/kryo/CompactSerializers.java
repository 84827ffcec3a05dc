package org.steelworks.core.kryo;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.Serializer;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.ledger.ShardEntry;

/**
 * Custom serializers for values that can occur a hundred thousand times in one message, once per bucket or shard. They
 * are more compact than Kryo's record encoding and use no reflection.
 */
final class CompactSerializers {
    private static final Map<Class<?>, Serializer<?>> SERIALIZERS = Map.of(
            Digest128.class, new Digests(), SavedBucket.class, new SavedBuckets(), ShardEntry.class, new Shards());

    private CompactSerializers() {}

    /** Returns the stateless serializer for a class, or null if the class uses the default record encoding. */
    static Serializer<?> of(Class<?> type) {
        return SERIALIZERS.get(type);
    }

    private static final class Digests extends Serializer<Digest128> {
        @Override
        public void write(Kryo kryo, Output output, Digest128 digest) {
            output.writeLong(digest.high());
            output.writeLong(digest.low());
        }

        @Override
        public Digest128 read(Kryo kryo, Input input, Class<? extends Digest128> type) {
            return new Digest128(input.readLong(), input.readLong());
        }
    }

    private static final class SavedBuckets extends Serializer<SavedBucket> {
        private static final Digests DIGESTS = new Digests();

        @Override
        public void write(Kryo kryo, Output output, SavedBucket saved) {
            output.writeVarInt(saved.bucket(), true);
            output.writeVarInt(saved.positions().size(), true);
            for (long position : saved.positions()) {
                output.writeVarLong(position, true);
            }
            output.writeVarInt(saved.checksums().size(), true);
            for (Digest128 checksum : saved.checksums()) {
                DIGESTS.write(kryo, output, checksum);
            }
        }

        @Override
        public SavedBucket read(Kryo kryo, Input input, Class<? extends SavedBucket> type) {
            int bucket = input.readVarInt(true);
            int positionCount = input.readVarInt(true);
            ((BoundedInput) input).requireElements(positionCount, 1);
            List<Long> positions = new ArrayList<>(positionCount);
            for (int i = 0; i < positionCount; i++) {
                positions.add(input.readVarLong(true));
            }
            int checksumCount = input.readVarInt(true);
            ((BoundedInput) input).requireElements(checksumCount, Digest128.BYTES);
            List<Digest128> checksums = new ArrayList<>(checksumCount);
            for (int i = 0; i < checksumCount; i++) {
                checksums.add(DIGESTS.read(kryo, input, Digest128.class));
            }
            return new SavedBucket(bucket, positions, checksums);
        }
    }

    private static final class Shards extends Serializer<ShardEntry> {
        private static final HexFormat HEX = HexFormat.of();
        private static final int HASH_BYTES = 32;

        @Override
        public void write(Kryo kryo, Output output, ShardEntry shard) {
            output.writeBytes(HEX.parseHex(shard.sha256()));
            output.writeVarLong(shard.blocks(), true);
        }

        @Override
        public ShardEntry read(Kryo kryo, Input input, Class<? extends ShardEntry> type) {
            return new ShardEntry(HEX.formatHex(input.readBytes(HASH_BYTES)), input.readVarLong(true));
        }
    }
}
