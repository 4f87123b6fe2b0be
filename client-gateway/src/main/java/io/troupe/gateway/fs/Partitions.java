package io.troupe.gateway.fs;

import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.ports.ClusterPort;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/** All partitions of a volume, for what concerns the whole of it. */
record Partitions(VolumeId volume, ClusterPort cluster) {
  /** The one with the root directory alone where the DIR knows no such volume any more. */
  List<PartitionId> all() {
    return cluster
        .view()
        .volume(volume)
        .map(VolumeRecord::partitionIds)
        .orElse(List.of(new PartitionId(volume, 0)));
  }

  /** Asks them at once; the first failure is the outcome. */
  <T> CompletionStage<Result<List<T>>> ask(Function<PartitionId, CompletionStage<Result<T>>> ask) {
    CompletionStage<Result<List<T>>> all =
        CompletableFuture.completedFuture(Result.ok(List.<T>of()));
    for (CompletionStage<Result<T>> answer : all().stream().map(ask).toList()) {
      all = all.thenCombine(answer, Partitions::with);
    }
    return all;
  }

  /** One more, or the first failure. */
  private static <T> Result<List<T>> with(Result<List<T>> some, Result<T> one) {
    return some instanceof Result.Ok<List<T>>(List<T> values)
        ? one.map(v -> Stream.concat(values.stream(), Stream.of(v)).toList())
        : some;
  }
}
