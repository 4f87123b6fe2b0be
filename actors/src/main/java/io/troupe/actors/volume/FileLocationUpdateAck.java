package io.troupe.actors.volume;

/**
 * Confirms that the MRC has persisted the new location of a file's data.
 *
 * @param isOpen whether a client has the file open and may still use the old location
 */
public record FileLocationUpdateAck(boolean isOpen) {}
