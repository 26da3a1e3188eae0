<?php
// Predis with Sentinels and default settings: sentinel_predis.php PORT ...
//
// Reads first, which makes Predis look for a replica, then writes. Prints the replies as JSON.

require 'Predis/Autoloader.php';
Predis\Autoloader::register();

$sentinels = array_map(fn ($port) => "tcp://127.0.0.1:$port", array_slice($argv, 1));
$client = new Predis\Client($sentinels, ['replication' => 'sentinel', 'service' => 'mymaster']);

$before = $client->get('predis');
$client->set('predis', 'written');
echo json_encode([$before, $client->get('predis')]);
