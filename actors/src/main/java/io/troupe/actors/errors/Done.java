package io.troupe.actors.errors;

/** The result of a successful request that returns no value. */
public enum Done {
  DONE
}
