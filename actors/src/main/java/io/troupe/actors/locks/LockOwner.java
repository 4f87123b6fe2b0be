package io.troupe.actors.locks;

/**
 * The owner of a held or requested lock.
 *
 * @param client a number assigned by the server that compares several clients' locks; 0 within one
 *     client
 * @param name the kernel's owner id of a process or open file
 * @param flock whether it uses flock(2), whose locks are independent of fcntl(2) locks
 */
public record LockOwner(long client, long name, boolean flock) {
  public LockOwner of(long newClient) {
    return new LockOwner(newClient, name, flock);
  }
}
