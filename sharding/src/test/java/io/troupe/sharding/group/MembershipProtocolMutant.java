package io.troupe.sharding.group;

/** Deliberate protocol bugs that the membership simulation must detect. */
enum MembershipProtocolMutant {
  NONE,
  /** An uncommitted membership is used as the lease view. */
  UNCOMMITTED_VIEWS,
  /** A node that rejoins reuses its old member id. */
  SAME_MEMBER_AGAIN,
  /** A member that cannot get the lease skips the pre-vote. */
  DEPOSES_MASTERS
}
