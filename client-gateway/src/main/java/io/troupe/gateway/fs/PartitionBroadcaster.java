package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/** Sends volume-wide requests to all partitions of a volume. */
record PartitionBroadcaster(VolumeId volume, ClusterRpcClient cluster) {
  /** Returns all partitions, or only the root partition if the DIR no longer knows the volume. */
  List<PartitionId> all() {
    return cluster
        .view()
        .volume(volume)
        .map(RegisteredVolume::partitionIds)
        .orElse(List.of(new PartitionId(volume, 0)));
  }

  /** Asks all partitions in parallel. The first failure is the result. */
  <T> CompletionStage<Result<List<T>>> askAll(
      Function<PartitionId, CompletionStage<Result<T>>> ask) {
    CompletionStage<Result<List<T>>> all = ok(List.<T>of());
    for (CompletionStage<Result<T>> answer : all().stream().map(ask).toList()) {
      all = all.thenCombine(answer, PartitionBroadcaster::append);
    }
    return all;
  }

  /** Appends a value, or keeps the first failure. */
  private static <T> Result<List<T>> append(Result<List<T>> collected, Result<T> next) {
    return collected instanceof Result.Ok<List<T>>(List<T> values)
        ? next.map(v -> Stream.concat(values.stream(), Stream.of(v)).toList())
        : collected;
  }
}
