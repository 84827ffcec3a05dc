import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.HolderPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.model.ParameterTable;

/**
 * Runs the coordinator's planner for a cluster that grows one machine at a time, and prints figures for full_size.py.
 * Arguments: a folder with config.json, and the final number of workers.
 */
final class GrowingCluster {
    private static final int PER_MACHINE = 8;
    private static final int REPLICAS = 2;

    private final int[] elements;
    private List<BitSet> has = List.of();
    private List<BitSet> placement = List.of();
    private long[] held;
    private long[] summed;
    private long copied;

    private GrowingCluster(int[] elements) {
        this.elements = elements;
    }

    public static void main(String[] arguments) throws Exception {
        BucketPlan buckets = BucketPlan.of(ParameterTable.of(ModelImport.readSpec(Path.of(arguments[0]))));
        int[] elements = buckets.buckets().stream().mapToInt(Bucket::length).toArray();
        double state = REPLICAS * Arrays.stream(elements).asDoubleStream().sum();
        int last = Math.max(2, Integer.parseInt(arguments[1]) / PER_MACHINE);
        GrowingCluster cluster = new GrowingCluster(elements);
        cluster.plan(1);
        cluster.copied = 0;
        double evenShares = 0;
        for (int machines = 2; machines <= last; machines++) {
            // the first generation copies buckets, and the second one drops the old copies
            cluster.plan(machines);
            cluster.plan(machines);
            evenShares += state / machines;
        }
        System.out.printf(
                "{\"largest_share\": %s, \"largest_share_of_sums\": %s, \"copied_over_even_shares\": %s}%n",
                largestOverMean(cluster.held), largestOverMean(cluster.summed), cluster.copied / evenShares);
    }

    private void plan(int machines) {
        int members = machines * PER_MACHINE;
        List<BitSet> before = padded(has, members);
        HolderPlan plan =
                HolderPlan.of(elements, Machines.even(machines, members), REPLICAS, before, padded(placement, members));
        placement = plan.placement();
        has = padded(List.of(), members);
        held = new long[members];
        summed = new long[members];
        for (int bucket = 0; bucket < elements.length; bucket++) {
            int[] holders = plan.holders().get(bucket);
            summed[holders[0]] += elements[bucket];
            for (int holder : holders) {
                has.get(holder).set(bucket);
                held[holder] += elements[bucket];
                copied += before.get(holder).get(bucket) ? 0 : elements[bucket];
            }
        }
    }

    private static List<BitSet> padded(List<BitSet> sets, int size) {
        List<BitSet> all = new ArrayList<>(sets);
        while (all.size() < size) {
            all.add(new BitSet());
        }
        return all;
    }

    private static double largestOverMean(long[] values) {
        var statistics = Arrays.stream(values).summaryStatistics();
        return statistics.getMax() / statistics.getAverage();
    }
}
