package io.troupe.actors.quota;

/** What an account may have and has, in one partition or in all. */
public record Quota(Account account, Amount limit, Amount used) {
  /** Of two partitions, with the limit of this one. */
  public Quota and(Quota other) {
    return new Quota(account, limit, used.plus(other.used));
  }
}
