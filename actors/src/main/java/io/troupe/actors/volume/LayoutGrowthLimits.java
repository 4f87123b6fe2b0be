package io.troupe.actors.volume;

/**
 * What a File entity must respect when it extends its layout.
 *
 * @param fixedBytes objects below this offset keep their places, because the file or a snapshot has
 *     them, or because a client may write them without asking
 * @param maySpread false if a client that knows no spans may be using the partition
 * @param mayBeShared whether several clients may have the file open
 */
public record LayoutGrowthLimits(
    AttributesAndLayout file, long fixedBytes, boolean maySpread, boolean mayBeShared) {}
