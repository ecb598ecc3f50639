// Recipes for Corral and ZooKeeper: locks, queues, elections and other common uses, as functions of a client.

export { lock } from './lock.ts';
export type { HeldLock, Lock, LockOptions } from './lock.ts';
export { lockAll } from './lock-all.ts';
export type { HeldLocks } from './lock-all.ts';
export { rwLock } from './rw-lock.ts';
export type { HeldWrite, RwLock, RwLockOptions } from './rw-lock.ts';
export { semaphore } from './semaphore.ts';
export type { AcquireOptions, Semaphore, SemaphoreOptions } from './semaphore.ts';
export { lease } from './lease.ts';
export type { HeldLease, Lease, LeaseHolder, LeaseOptions } from './lease.ts';
export { election } from './election.ts';
export type { Election, ElectionOptions, Term } from './election.ts';
export { barrier } from './barrier.ts';
export type { Barrier } from './barrier.ts';
export { doubleBarrier } from './double-barrier.ts';
export type { DoubleBarrier, DoubleBarrierOptions, Entered } from './double-barrier.ts';

export { counter } from './counter.ts';
export type { Counter, CounterChange, CounterOptions } from './counter.ts';
export type { CounterFormat } from './counter-format.ts';
export { ids } from './ids.ts';
export type { IdOptions, Ids } from './ids.ts';
export { rateLimiter } from './rate-limiter.ts';
export type { RateLimiter, RateLimiterInput, RateLimiterOptions } from './rate-limiter.ts';
export { once } from './once.ts';
export type { Once, OnceOptions } from './once.ts';

export { queue } from './queue/queue.ts';
export type { ConsumeOptions, DeadLetter, PeekOptions, Queue, QueueOptions, QueuePutOptions } from './queue/queue.ts';
export type { WaitingItem } from './queue/waiting.ts';
export type { Message, NackOptions } from './queue/message.ts';

export { persistentNode } from './persistent-node.ts';
export type { PersistentNode, PersistentNodeOptions } from './persistent-node.ts';
export { persistentTtlNode } from './persistent-ttl-node.ts';
export type { PersistentTtlNode, PersistentTtlNodeOptions } from './persistent-ttl-node.ts';
export { group } from './group.ts';
export type { Group, GroupChange, GroupMember, GroupOptions } from './group.ts';
export { services } from './discovery/services.ts';
export type { InstanceInput, Registration, Services } from './discovery/services.ts';
export type { PickStrategy, ServiceView } from './discovery/service-view.ts';
export type { PayloadCodec, ServiceInstance } from './discovery/instance.ts';
export { partitions } from './partitioner.ts';
export type { Assignment, Partition, PartitionOptions, Partitions } from './partitioner.ts';

export { treeCache } from './tree-cache.ts';
export type { CacheChange, CacheOptions, CachedNode, TreeCache } from './tree-cache.ts';
export { openConfig } from './config.ts';
export type { Config, ConfigOptions } from './config.ts';
export { openConfigSet } from './config-set.ts';
export type { ConfigPart, ConfigParts, ConfigSet, ConfigSetOptions, ConfigValues } from './config-set.ts';
export { migrate, step } from './migrations.ts';
export type { MigrateOptions, Migration, MigrationStep, StepBuilder } from './migrations.ts';

// Holds, contenders and common options.
export type { Hold, HoldOptions, HoldState } from './kernel/hold.ts';
export type { Contender, IdentityOptions } from './kernel/identity.ts';
export type { LineOptions } from './kernel/line.ts';
export type { NodeNames } from './kernel/names.ts';
export type { AclOption, CallSignal } from './kernel/parents.ts';
export type { LoopOptions } from './kernel/patience.ts';
export { setAsyncStorage } from './kernel/scope.ts';
export type { AsyncStorage } from './kernel/scope.ts';

// Errors: an operation that a server refused fails with the client's ZkError instead.
export { AmbiguousError, ConflictError, DeadlockError, LostError, QueueFullError, RecipeError } from './errors.ts';
export type { LossReason, RecipeErrorCode } from './errors.ts';

// Names of earlier releases.
export * from './aliases.ts';
