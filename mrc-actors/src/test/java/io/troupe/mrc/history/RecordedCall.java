package io.troupe.mrc.history;

import java.util.Optional;

/**
 * One operation as its client saw it. Times are distinct, and come from a shared or logical clock.
 *
 * @param answer empty if the client got no reply; the operation may then have taken effect at any
 *     time after its start, or never
 * @param ended meaningless without a reply
 */
public record RecordedCall<O, A>(
    String client, O operation, Optional<A> answer, long began, long ended) {
  public static <O, A> RecordedCall<O, A> answered(
      String client, O operation, A answer, long began, long ended) {
    if (ended <= began) {
      throw new IllegalArgumentException(operation + " ended at " + ended + ", before " + began);
    }
    return new RecordedCall<>(client, operation, Optional.of(answer), began, ended);
  }

  public static <O, A> RecordedCall<O, A> unanswered(String client, O operation, long began) {
    return new RecordedCall<>(client, operation, Optional.empty(), began, Long.MAX_VALUE);
  }

  @Override
  public String toString() {
    return answer
        .map(a -> "%d-%d %s: %s -> %s".formatted(began, ended, client, operation, a))
        .orElse("%d-... %s: %s".formatted(began, client, operation));
  }
}
