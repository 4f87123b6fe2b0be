import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/** Writes and reads a table in each directory in turn. Arguments: ROWS ROUNDS DIRECTORY... */
public final class ParquetJob {
  private static final String DIGEST = "bit_xor(xxhash64(id, hash, score, text))";

  private ParquetJob() {}

  public static void main(String[] args) {
    SparkSession spark = SparkSession.builder().master("local[*]").getOrCreate();
    Dataset<Row> table =
        spark
            .range(0, Long.parseLong(args[0]), 1, 8)
            .selectExpr("id", "xxhash64(id) hash", "sin(id) score", "hex(xxhash64(id, 1)) text");
    Row expected = table.selectExpr("count(*)", DIGEST).first();
    int directories = args.length - 2;
    for (int round = 0; round < Integer.parseInt(args[1]); round++) {
      for (int turn = 0; turn < directories; turn++) {
        int system = (turn + round) % directories;
        String path = args[2 + system] + "/table" + round;
        long start = System.nanoTime();
        table.write().parquet(path);
        long written = System.nanoTime();
        if (!spark.read().parquet(path).selectExpr("count(*)", DIGEST).first().equals(expected)) {
          throw new IllegalStateException(path + " differs from what was written");
        }
        System.out.println(
            "nanos " + system + " " + (written - start) + " " + (System.nanoTime() - written));
      }
    }
    spark.stop();
  }
}
