mod following;
mod places;
mod rules;
mod simulation;
mod traffic;
