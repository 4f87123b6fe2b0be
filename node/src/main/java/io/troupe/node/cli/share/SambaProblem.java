package io.troupe.node.cli.share;

/**
 * A fault in the setup of a share.
 *
 * @param isSevere whether the share fails or endangers data; otherwise it only lacks a feature
 * @param text the cause and the remedy, on one line
 */
public record SambaProblem(boolean isSevere, String text) {}
