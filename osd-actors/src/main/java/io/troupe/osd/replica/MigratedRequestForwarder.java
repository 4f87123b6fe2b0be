package io.troupe.osd.replica;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.osd.store.MigrationState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Forwards a request for migrated data to the targets that it concerns, and merges their replies.
 */
record MigratedRequestForwarder(MigrationTransport transport, MigrationState.Migrated where) {
  void forward(ReplicaRequest request) {
    switch (request) {
      case ReplicaRequest.ObjectIo io -> send(where.targetOf(io.task().request().object()), io);
      case ReplicaRequest.FindExtents(long from, var answer) ->
          send(
              where.targetOf(from),
              new ReplicaRequest.FindExtents(
                  from, page -> answer.accept(page.map(p -> p.below(where.endOfRange(from))))));
      case ReplicaRequest.Truncate t ->
          sendToAll(
              t,
              answer ->
                  new ReplicaRequest.Truncate(
                      t.epoch(),
                      t.sizeBytes(),
                      t.location(),
                      t.lastSnapshot(),
                      t.nextEpoch(),
                      answer),
              (done, _) -> done);
      case ReplicaRequest.Describe d ->
          sendToAll(d, ReplicaRequest.Describe::new, MigratedRequestForwarder::sum);
      default -> throw new IllegalArgumentException("cannot be forwarded: " + request);
    }
  }

  private void send(OsdId to, ReplicaRequest request) {
    transport.forward(
        new MigrationState.Migrated(
            where.number(), to, where.last(), where.isKnownToMrc(), List.of()),
        request);
  }

  private <T> void sendToAll(
      ReplicaRequest.WithResult<T> request,
      Function<Consumer<Result<T>>, ReplicaRequest> copy,
      BinaryOperator<T> merge) {
    var unused =
        where.all().stream()
            .map(
                to -> {
                  CompletableFuture<Result<T>> reply = new CompletableFuture<>();
                  send(to, copy.apply(reply::complete));
                  return reply;
                })
            .reduce(
                (one, other) ->
                    one.thenCombine(
                        other,
                        (a, b) ->
                            a instanceof Result.Ok<T>(T first)
                                ? b.map(next -> merge.apply(first, next))
                                : a))
            .orElseThrow()
            .thenAccept(request.answer());
  }

  private static ReplicaObjectSummary sum(ReplicaObjectSummary a, ReplicaObjectSummary b) {
    return new ReplicaObjectSummary(
        Math.min(a.truncateEpoch(), b.truncateEpoch()),
        a.objects() + b.objects(),
        Stream.concat(a.firstObjects().stream(), b.firstObjects().stream())
            .sorted()
            .limit(ReplicaObjectSummary.MAX_LISTED)
            .toList(),
        a.allocatedBytes() + b.allocatedBytes());
  }
}
