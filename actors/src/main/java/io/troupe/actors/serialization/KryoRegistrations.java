package io.troupe.actors.serialization;

/**
 * The serializable classes of a module, found by {@link java.util.ServiceLoader}. Ids are part of
 * the wire and disk format, and must never be changed or reused.
 *
 * <p>The modules' ids interleave: mrc 300–329, lease 400 and 420–429, sharding 430–479 and 530,
 * gateway 480–529. The actors module uses 100–299, 330–349, 401–419 and ids from 540 on.
 */
public interface KryoRegistrations {
  /** Adds the module's records and enums. */
  void register(Registrar registrar);

  /** Takes registrations; a number or class given twice is an {@link IllegalStateException}. */
  interface Registrar {
    void add(int id, Class<?> recordOrEnum);

    /** Consecutive numbers from {@code firstId} on, in this order. */
    default void addAll(int firstId, Class<?>... recordsAndEnums) {
      for (int i = 0; i < recordsAndEnums.length; i++) {
        add(firstId + i, recordsAndEnums[i]);
      }
    }
  }
}
