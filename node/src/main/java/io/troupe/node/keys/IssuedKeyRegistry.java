package io.troupe.node.keys;

import io.troupe.actors.security.CertificateSubject;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records issued and revoked keys as lines {@code + SUBJECT} and {@code - SUBJECT}. The set only
 * grows, so nodes merge their copies by union, in any order. Thread-safe.
 */
public final class IssuedKeyRegistry {
  private static final String ISSUED = "+ ";
  private static final String REVOKED = "- ";

  /** Stores all lines durably. */
  public interface Store {
    void write(String text) throws IOException;
  }

  /** One key. */
  public record Entry(CertificateSubject certificateSubject, boolean isRevoked) {}

  private final Store store;
  private final Consumer<CertificateSubject> onRevoked;
  private Set<String> lines;
  private boolean isStored = true;

  /**
   * Restores a registry from its stored lines.
   *
   * @param onRevoked called at least once for each revoked key, including those already stored
   */
  public IssuedKeyRegistry(
      List<String> stored, Store store, Consumer<CertificateSubject> onRevoked) {
    this.store = store;
    this.onRevoked = onRevoked;
    this.lines = Set.copyOf(stored);
    notifyRevocations(lines);
  }

  private void notifyRevocations(Collection<String> some) {
    bearers(some, REVOKED).forEach(onRevoked);
  }

  private static Stream<CertificateSubject> bearers(Collection<String> lines, String sign) {
    return lines.stream()
        .filter(line -> line.startsWith(sign))
        .flatMap(line -> CertificateSubject.of(line.substring(sign.length())).stream());
  }

  public synchronized Set<String> lines() {
    return lines;
  }

  /**
   * Adds lines. They take effect and are gossiped even if storing them fails, so that a client that
   * has filled the disk can be revoked. The next call retries storing them.
   */
  public synchronized void add(Collection<String> more) throws IOException {
    if (!lines.containsAll(more)) {
      notifyRevocations(more);
      lines = with(more);
      isStored = false;
    }
    if (!isStored) {
      store(lines);
    }
  }

  /** Records an issued key. Has no effect if it cannot be stored. */
  public synchronized void recordIssued(CertificateSubject certificateSubject) throws IOException {
    String line = ISSUED + certificateSubject.distinguishedName();
    if (!lines.contains(line)) {
      store(with(List.of(line)));
    }
  }

  private Set<String> with(Collection<String> more) {
    return Stream.concat(lines.stream(), more.stream()).collect(Collectors.toUnmodifiableSet());
  }

  private void store(Set<String> all) throws IOException {
    store.write(String.join("\n", new TreeSet<>(all)) + "\n");
    lines = all;
    isStored = true;
  }

  void revoke(List<CertificateSubject> bearers) throws IOException {
    add(bearers.stream().map(h -> REVOKED + h.distinguishedName()).toList());
  }

  Set<String> revokedIds() {
    return bearers(lines(), REVOKED).map(CertificateSubject::id).collect(Collectors.toSet());
  }

  /** Returns the unrevoked keys with the given name. */
  List<CertificateSubject> activeKeysNamed(String name) {
    return entries(lines()).stream()
        .filter(e -> !e.isRevoked() && e.certificateSubject().name().equals(name))
        .map(Entry::certificateSubject)
        .toList();
  }

  /** Returns the keys sorted by name, nodes first. A node whose roles have changed appears once. */
  public static List<Entry> entries(Collection<String> lines) {
    Set<String> revoked =
        bearers(lines, REVOKED).map(CertificateSubject::id).collect(Collectors.toSet());
    Map<String, CertificateSubject> byId = new HashMap<>();
    bearers(lines, ISSUED)
        .sorted(Comparator.comparing(h -> h.roles().size()))
        .forEach(h -> byId.put(h.id(), h));
    return byId.values().stream()
        .sorted(
            Comparator.comparing(CertificateSubject::isClient)
                .thenComparing(CertificateSubject::name)
                .thenComparing(CertificateSubject::id))
        .map(h -> new Entry(h, revoked.contains(h.id())))
        .toList();
  }
}
