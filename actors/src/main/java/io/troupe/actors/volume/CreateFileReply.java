package io.troupe.actors.volume;

/**
 * The result of a create.
 *
 * @param created false if the file existed and {@code exclusive} was not requested
 */
public record CreateFileReply(AttributesAndLayout file, boolean created) {}
