<?php
// What the PHP programs share. judge.py describes what a producer and a job have to do.

const DELAY = 3;

class PlannedFailure extends Exception
{
}

/** Returns the names of the jobs to enqueue, as they arrive. */
function names(): Generator
{
    while ($line = fgets(STDIN)) {
        yield trim($line);
    }
}

function perform(string $name): void
{
    file_put_contents('runs', "$name\n", FILE_APPEND);
    if ($name === 'retried' && substr_count(file_get_contents('runs'), $name) === 1) {
        throw new PlannedFailure('PlannedFailure');
    }
}

function check(bool $holds, string $otherwise): void
{
    if (!$holds) {
        fwrite(STDERR, "$otherwise\n");
        exit(1);
    }
}
