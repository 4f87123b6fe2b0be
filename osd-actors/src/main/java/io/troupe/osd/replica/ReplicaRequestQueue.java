package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A replica's queued requests, and the count of its reads in flight. */
final class ReplicaRequestQueue {
  private final Deque<ReplicaRequest> waiting = new ArrayDeque<>();
  private int reads;

  void add(ReplicaRequest request) {
    waiting.add(request);
  }

  /** Requeues a request at the head, after it has waited for something else. */
  void addFirst(ReplicaRequest request) {
    waiting.addFirst(request);
  }

  /** Runs the requests in order, up to the first that may not run yet. */
  void run(Predicate<ReplicaRequest> mayRun, Consumer<ReplicaRequest> run) {
    while (!waiting.isEmpty() && mayRun.test(waiting.getFirst())) {
      run.accept(waiting.removeFirst());
    }
  }

  int waiting() {
    return waiting.size();
  }

  void readBegins() {
    reads++;
  }

  void readEnds() {
    reads--;
  }

  int reads() {
    return reads;
  }

  void refuse(Errno errno, String detail) {
    waiting.forEach(w -> w.refuse(errno, detail));
    waiting.clear();
  }
}
